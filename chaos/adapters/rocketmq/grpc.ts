/** The producer, the simple consumer and the push consumer of RocketMQ's gRPC API. */
import { timeOf, v2 } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { GrpcClient, resultOf } from '../../wire/index.ts';
import type { GrpcMessage, GrpcResult } from '../../wire/index.ts';
import type { TrackedConsumer, TrackedDelivery } from '../ledger/index.ts';
import { checkRefusal, compose, reconnecting, sendInRounds, track } from '../programs/index.ts';
import type { Connector, Outgoing, SendPlan, Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';

export const GRPC: Connector<GrpcClient> = [() => new GrpcClient(), 'rocketmq.grpc'];

/** Short, because the messages of a lost response stay invisible for this long. */
const INVISIBLE_MS = 1000;
/** A response waits for the messages of other partitions while their locks run. */
const MARGIN_MS = 150;
const POLL_MS = 3000;
const RETRY_MS = 200;

export function messageOf(user: User, topic: string, outgoing: Outgoing, system: object = {}): GrpcMessage {
  const { message, headers, delayMs, tag = null, group = null } = outgoing;
  const due = delayMs > 0 ? timeOf(Math.ceil(user.ports.clock.wallNow() + delayMs)) : null;
  const systemProperties = { messageId: message.id, tag, messageGroup: group, deliveryTimestamp: due, ...system };
  return { topic: { name: topic }, body: message.body, userProperties: headers, systemProperties };
}

export function failureOf({ entries = [], status }: GrpcResult, index = 0): string | null {
  const { code, message } = entries[index]?.status ?? status ?? {};
  return code === v2.Code.OK ? null : `${code} ${message}`;
}

export function produceOverGrpc(context: ScenarioContext, user: User, plan: SendPlan): Promise<void> {
  const round = async (client: GrpcClient): Promise<void> => {
    const batch = Array.from({ length: user.pick(1, 2, 4) }, () => compose(context, user, plan));
    // The node refuses a send that has waited for most of this time.
    client.headers = { ...client.headers, 'grpc-timeout': user.pick('300m', '3S') };
    const result = client.call('SendMessage', { messages: batch.map((each) => messageOf(user, plan.topic, each)) });
    const failure = async (index: number): Promise<string | null> => failureOf(await result, index);
    await Promise.all(batch.map((each, index) => track([each], failure(index))));
  };
  return sendInRounds(context, user, GRPC, plan, round);
}

export interface GrpcSubscription {
  readonly source: Source;
  /** Its messages stay locked while it is connected. */
  readonly isPush: boolean;
  /** The shortest lock that a message may bring with it. */
  readonly lockMs?: number;
}

export function consumeOverGrpc(context: ScenarioContext, user: User, subscription: GrpcSubscription): Promise<void> {
  return reconnecting(context, user, GRPC, (client) => new Consumer(context, user, client, subscription).run());
}

class Consumer {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #client: GrpcClient;
  readonly #source: Source;
  readonly #isPush: boolean;
  readonly #lockMs: number;
  readonly #names: { readonly group: object; readonly topic: object };
  #attempts = 0;

  constructor(context: ScenarioContext, user: User, client: GrpcClient, subscription: GrpcSubscription) {
    const { source, isPush, lockMs = Infinity } = subscription;
    [this.#context, this.#user, this.#client, this.#source, this.#isPush] = [context, user, client, source, isPush];
    this.#lockMs = isPush ? lockMs : INVISIBLE_MS - MARGIN_MS;
    this.#names = { group: { name: source.group || context.name }, topic: { name: source.topic } };
  }

  async run(): Promise<void> {
    const [user, source] = [this.#user, this.#source];
    for (;;) {
      const consumer = source.queue.consumer(user.name, { lockMs: this.#lockMs });
      if (this.#isPush) this.#client.onClose = () => consumer.close();
      const messages = await this.#receive();
      const work = messages.map((message) => this.#take(consumer, message));
      await user.pause(20);
      if (source.misbehaves(user, 12)) return;
      await Promise.all(work.map((finish) => untilClosed(finish())));
      if (this.#isPush || messages.length === 0) consumer.close();
    }
  }

  /** A push consumer that gives up on a call repeats its attempt id, and so gets the messages of the lost response. */
  async #receive(): Promise<readonly GrpcMessage[]> {
    const [user, { tag }, since] = [this.#user, this.#source, this.#context.ledger.now()];
    const request = {
      group: this.#names.group,
      messageQueue: { topic: this.#names.topic },
      filterExpression: user.oneIn(2) || tag === undefined ? tagFilter(tag) : sqlFilter(tag),
      batchSize: user.pick(1, 3, 32),
      longPollingTimeout: timeOf(POLL_MS),
      ...(this.#isPush
        ? { autoRenew: true, attemptId: `${(this.#attempts += 1)}` }
        : { invisibleDuration: timeOf(INVISIBLE_MS) }),
    };
    if (this.#isPush && this.#source.misbehaves(user, 6)) {
      const lost = this.#client.open('ReceiveMessage', request);
      await Promise.race([lost.ended, user.pause(100)]);
      lost.cancel();
    }
    const { code, status, messages } = await resultOf(this.#client.open('ReceiveMessage', request));
    if (code === 'OK' || code === 'MESSAGE_NOT_FOUND') return messages;
    checkRefusal(this.#context, since, `a receive of ${user.name} failed (${code} ${status?.message})`);
    await user.sleep(RETRY_MS);
    return messages;
  }

  /** Returns the function that finishes the message. */
  #take(consumer: TrackedConsumer, { body, userProperties, systemProperties }: GrpcMessage): () => Promise<void> {
    const delivery = this.#source.received(consumer, Buffer.from(body ?? []), userProperties ?? {});
    return () =>
      delivery === null ? Promise.resolve() : this.#finish(delivery, systemProperties?.receiptHandle ?? '');
  }

  async #finish(delivery: TrackedDelivery, receiptHandle: string): Promise<void> {
    const [user, source, { ledger }] = [this.#user, this.#source, this.#context];
    let lockedUntil = delivery.at + this.#lockMs;
    const call = async (method: string, fields: object): Promise<boolean> => {
      for (;;) {
        const { code } = await this.#client.call(method, { ...this.#names, receiptHandle, ...fields });
        if (code === 'OK') return true;
        if (ledger.now() < lockedUntil)
          checkRefusal(this.#context, delivery.at, `${method} of ${user.name} got ${code} for ${delivery.message.id}`);
        if (code === 'INVALID_RECEIPT_HANDLE') return false;
        await user.sleep(RETRY_MS);
      }
    };
    if (!this.#isPush && source.misbehaves(user, 20)) {
      const sentAt = ledger.now();
      if (user.oneIn(3)) return;
      if (await call('ChangeInvisibleDuration', { invisibleDuration: timeOf(2 * INVISIBLE_MS) }))
        lockedUntil = sentAt + 2 * INVISIBLE_MS - MARGIN_MS;
      await user.sleep(INVISIBLE_MS + MARGIN_MS);
    }
    const action = source.drawAction(user);
    const settlement = delivery.settle(action);
    const isDone = await (action === 'ack'
      ? call('AckMessage', { entries: [{ receiptHandle }] })
      : action === 'reject'
        ? call('ForwardMessageToDeadLetterQueue', {})
        : call('ChangeInvisibleDuration', { invisibleDuration: timeOf(10) }));
    // ForwardMessageToDeadLetterQueue also succeeds with a stale handle.
    if (isDone && action !== 'reject') settlement.committed();
  }
}

const tagFilter = (tag = '*') => ({ type: v2.FilterType.TAG, expression: tag });
const sqlFilter = (tag: string) => ({ type: v2.FilterType.SQL, expression: `tag = '${tag}'` });
