/** The producer and the pull consumer of RocketMQ's remoting protocol. */
import { REQUEST, RESPONSE } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import { batchOf, RemotingClient } from '../../wire/index.ts';
import type { RemotingFrame, RemotingMessage } from '../../wire/index.ts';
import type { TrackedMessage } from '../ledger/index.ts';
import { checkRefusal, compose, reconnecting, sendInRounds, track } from '../programs/index.ts';
import type { Connector, Outgoing, SendPlan, Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

export const REMOTING: Connector<RemotingClient> = [() => new RemotingClient(), 'rocketmq'];

const WAIT_MS = 3000;
const RETRY_MS = 300;
const PULLED: readonly number[] = [
  RESPONSE.success,
  RESPONSE.noNewMessage,
  RESPONSE.noMatchedMessage,
  RESPONSE.offsetMoved,
];

export const failureOf = ({ code, remark }: RemotingFrame): string | null => (code === 0 ? null : `${code} ${remark}`);

export function propertiesOf({ headers, delayMs, tag }: Outgoing): Readonly<Record<string, string | number>> {
  const delay = delayMs === 1000 ? { DELAY: 1 } : { TIMER_DELAY_MS: delayMs };
  return { ...headers, ...(tag !== undefined && { TAGS: tag }), ...(delayMs > 0 && delay) };
}

/** Sends single messages and batches to random queues of the topic. */
export function produceOverRemoting(context: ScenarioContext, user: User, plan: SendPlan, queues = 1): Promise<void> {
  const round = async (client: RemotingClient): Promise<void> => {
    client.isBinary = user.oneIn(2);
    const isBatch = user.oneIn(3);
    const count = user.pick(1, 2, 4);
    const all = Array.from({ length: count }, () => compose(context, user, plan, isBatch ? { delayMs: 0 } : {}));
    const fields = { e: user.random.below(queues) };
    const bodies = all.map(({ message }) => message.body.toString());
    if (isBatch) {
      const batch = batchOf(bodies, all.map(propertiesOf));
      return track(all, client.send(plan.topic, batch, {}, fields, REQUEST.sendBatch).then(failureOf));
    }
    const send = (each: Outgoing): Promise<RemotingFrame> =>
      client.send(plan.topic, each.message.body, propertiesOf(each), fields);
    await Promise.all(all.map((each) => track([each], send(each).then(failureOf))));
  };
  return sendInRounds(context, user, REMOTING, plan, round);
}

export interface PullPlan {
  /** A rejected message is sent back. It goes to the group's retry topic, and from there to its dead-letter topic. */
  readonly source: Source;
  readonly queueId?: number;
  /** After a reconnect, it continues from the group's committed offset. */
  readonly commits?: boolean;
  /** The broker creates the topic when it is first needed. */
  readonly mayBeMissing?: boolean;
  /** A repeated send-back stores a message twice. */
  readonly mayRepeat?: boolean;
}

export function pullOverRemoting(context: ScenarioContext, user: User, plan: PullPlan): Promise<void> {
  const puller = new Puller(context, user, plan);
  return reconnecting(context, user, REMOTING, (client) => puller.run(client));
}

class Puller {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #plan: PullPlan;
  readonly #queue: { readonly consumerGroup: string; readonly topic: string; readonly queueId: number };
  readonly #offsets = new Map<TrackedMessage, number>();
  #next = 0;
  #committed = { offset: 0, at: 0 };
  #hasLostWrites = false;

  constructor(context: ScenarioContext, user: User, plan: PullPlan) {
    const { source, queueId = 0 } = plan;
    [this.#context, this.#user, this.#plan] = [context, user, plan];
    this.#queue = { consumerGroup: source.group || context.name, topic: source.topic, queueId };
  }

  async run(client: RemotingClient): Promise<void> {
    const [user, { source, mayBeMissing = false }] = [this.#user, this.#plan];
    await this.#resume(client);
    while (!source.misbehaves(user, 10)) {
      const since = this.#context.ledger.now();
      const filter = source.tag === undefined ? {} : { subscription: source.tag };
      const fields = { ...this.#queue, ...filter, waitMs: WAIT_MS, maxMsgNums: user.pick(1, 2, 32) };
      const pulled = await client.pull(source.topic, this.#next, fields);
      if (!PULLED.includes(pulled.code)) {
        if (!mayBeMissing || pulled.code !== RESPONSE.topicNotExist) this.#check(since, 'a pull', pulled);
        await user.sleep(RETRY_MS);
        continue;
      }
      for (const message of pulled.messages) if (!(await this.#process(client, message))) return;
      this.#next = pulled.next;
      if (pulled.messages.length > 0) await this.#commit(client);
      if (source.misbehaves(user, 3)) await user.pause(RETRY_MS);
    }
  }

  /** A log that lost unsynced writes reuses their offsets, so it is read again from the start. */
  async #resume(client: RemotingClient): Promise<void> {
    const { ledger, health } = this.#context;
    const since = ledger.now();
    if (!this.#hasLostWrites && health.mayBeUnsynced(0, since)) [this.#hasLostWrites, this.#next] = [true, 0];
    if (this.#hasLostWrites || this.#plan.commits !== true) return;
    const response = await client.call(REQUEST.queryOffset, this.#queue);
    if (!this.#check(since, 'a query of the offset', response)) return;
    this.#next = Number(response.fields['offset']);
    const { offset, at } = this.#committed;
    if (this.#next < offset && health.isCalm(at, ledger.now()))
      ledger.report('A2', `${this.#user.name} committed offset ${offset}, and then read back ${this.#next}`);
  }

  async #commit(client: RemotingClient): Promise<void> {
    if (this.#plan.commits !== true || !this.#user.oneIn(2)) return;
    const commit = { offset: this.#next, at: this.#context.ledger.now() };
    const response = await client.call(REQUEST.updateOffset, { ...this.#queue, commitOffset: commit.offset });
    if (this.#check(commit.at, 'a commit', response)) this.#committed = commit;
  }

  /** Resolves to false if the message must be pulled again. */
  async #process(client: RemotingClient, { body, properties, offset, location }: RemotingMessage): Promise<boolean> {
    const [{ ledger }, { source, mayRepeat = false }, { name }] = [this.#context, this.#plan, this.#user];
    // A pull locks nothing.
    const consumer = source.queue.consumer(name, { lockMs: 0 });
    const delivery = source.received(consumer, Buffer.from(body), properties);
    consumer.close();
    if (delivery === null) return true;
    const other = this.#offsets.get(delivery.message) ?? offset;
    if (other !== offset && !mayRepeat && !this.#hasLostWrites)
      ledger.report('A2', `${source.topic} stores ${delivery.message.id} twice, at offsets ${other} and ${offset}`);
    this.#offsets.set(delivery.message, offset);
    const failsAgain = source.topic.startsWith('%RETRY%') && this.#user.oneIn(2);
    const isRejected = failsAgain || source.drawAction(this.#user) === 'reject';
    delivery.settle(isRejected ? 'reject' : 'ack');
    if (!isRejected) return true;
    const fields = { group: source.group, offset: location, originTopic: source.topic };
    const response = await client.call(REQUEST.sendBack, { ...fields, delayLevel: 1, maxReconsumeTimes: 1 });
    return this.#check(delivery.at, 'a send-back', response);
  }

  /** Returns whether it succeeded. */
  #check(since: number, what: string, response: RemotingFrame): boolean {
    const failure = failureOf(response);
    if (failure !== null) checkRefusal(this.#context, since, `${what} of ${this.#user.name} failed (${failure})`);
    return failure === null;
  }
}
