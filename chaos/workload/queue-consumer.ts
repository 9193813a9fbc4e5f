/**
 * A queue consumer that talks to any node. It acknowledges, retries, returns, rejects, buries and renews messages, stalls past its
 * locks, and vanishes with what it holds. After `stop` it behaves, and works until `close`.
 */
import type { Random } from '../../raft/index.ts';
import { receiveMessages, settleMessages } from '../../src/client/index.ts';
import type { KafkaClient, ReceivedMessage, SettleAction } from '../../src/client/index.ts';
import { checkDelivery, checkPrefetch, checkSettled } from '../checkers/index.ts';
import type { Held } from '../checkers/index.ts';
import { violated } from './history.ts';
import { POISON } from './queue-sender.ts';
import { QueueWorker, retriable } from './queue-worker.ts';
import type { Stage } from './stage.ts';

export interface QueueConsumerOptions {
  readonly name: string;
  readonly topic: string;
  readonly random: Random;
  readonly lockMs: number;
}

/** One connection for polls. With an empty `id`, each poll stands alone. */
interface Session {
  readonly id: string;
  readonly node: number;
  readonly prefetch: number;
  readonly client: KafkaClient;
  readonly unsettled: Set<Held>;
  vanished: boolean;
}

const WAIT_MS = 1000;
const RETRY_MS = 200;
const SETTLE_TRIES = 3;
const ACTIONS: readonly SettleAction[] = ['retry', 'retry', 'retry', 'return', 'reject', 'bury'];

/** Every other poison message first ignores more shutdowns than are free, and only then fails. */
const stopsWorker = ({ message }: Held): boolean => message.offset % 2 === 0 && message.acquisitions.length <= 7;

export class QueueConsumer extends QueueWorker {
  readonly #options: QueueConsumerOptions;
  #sessions = 0;

  constructor(stage: Stage, options: QueueConsumerOptions) {
    super(stage, options);
    this.#options = options;
  }

  #anyNode(): number {
    return 1 + this.#options.random.below(this.stage.nodes);
  }

  protected override async run(): Promise<void> {
    const { random, topic } = this.#options;
    while (!this.client.closed) {
      if (this.client.metadata.brokers.size < this.stage.nodes) await this.client.refresh([topic]).catch(retriable);
      const session: Session = {
        id: this.misbehaves(4) ? '' : `${this.name}-${this.#sessions++}`,
        node: this.#anyNode(),
        prefetch: 1 << random.below(5),
        client: this.client.fork(),
        unsettled: new Set(),
        vanished: false,
      };
      await this.#poll(session).catch(retriable);
      session.client.close();
      if (!this.client.closed) await this.client.sleep(RETRY_MS);
    }
  }

  async #poll(session: Session): Promise<void> {
    const { topic } = this.#options;
    const { id: consumerId, node, prefetch: max, client, unsettled } = session;
    while (!session.vanished && !client.closed) {
      const received = await receiveMessages(client, node, { topic }, { consumerId, max, waitMs: WAIT_MS });
      if (consumerId === '' && received.length > max)
        violated('Q9', `${this.name} asked for ${max} messages and received ${received.length}`);
      for (const delivery of received) {
        const held = checkDelivery(this.stage.invariants.queues.ledger(topic, delivery.partition), this.name, delivery);
        unsettled.add(held);
        this.spawn(this.#process(session, delivery, held));
      }
      if (consumerId !== '') checkPrefetch(this.name, [...unsettled], max);
      session.vanished = this.misbehaves(40);
    }
  }

  async #process(session: Session, delivery: ReceivedMessage, held: Held): Promise<void> {
    const { random, lockMs } = this.#options;
    await this.client.sleep(this.misbehaves(20) ? random.below(2 * lockMs) : random.below(this.behaves ? 5 : 60));
    while (this.misbehaves(10)) {
      await this.#settle(session, delivery, held, 'renew');
      await this.client.sleep(random.below(lockMs));
    }
    if (session.vanished) return;
    const other = this.misbehaves(3) ? ACTIONS[random.below(ACTIONS.length)] : undefined;
    const action = held.message.id.endsWith(POISON) ? (stopsWorker(held) ? 'return' : 'retry') : (other ?? 'ack');
    session.unsettled.delete(held);
    await this.#settle(session, delivery, held, action);
    // By now the token is stale, unless the first settlement was lost.
    if (action === 'ack' || !this.misbehaves(4)) return;
    await this.client.sleep(random.below(100));
    await this.#settle(session, delivery, held, 'ack');
  }

  /** Only the session's node frees its prefetch, so a failure there ends the session. */
  async #settle(session: Session, receipt: ReceivedMessage, held: Held, action: SettleAction): Promise<void> {
    const { random, topic } = this.#options;
    const durationMs = action === 'retry' && this.misbehaves(3) ? random.below(500) : undefined;
    const isShutdown = action === 'return' && held.message.id.endsWith(POISON);
    const settlement = isShutdown ? ({ durationMs: 0, interruptedBy: 'terminated' } as const) : { durationMs };
    const settlements = [{ receipt, action, ...settlement }];
    held.acquisition.requested.add(action);
    for (let tries = 0; tries < SETTLE_TRIES && !this.client.closed; tries += 1) {
      const node = tries === 0 && session.id !== '' ? session.node : this.#anyNode();
      const request = settleMessages(this.client, node, { topic }, settlements, { consumerId: session.id });
      const [result] = (await request.catch(retriable)) ?? [];
      if (result === 'ok') return checkSettled(held, isShutdown ? 'shutdown' : action);
      if (result === 'stale') return;
      session.client.close();
      await this.client.sleep(RETRY_MS);
    }
  }
}
