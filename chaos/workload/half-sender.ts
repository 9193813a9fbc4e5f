/**
 * A producer group that sends half messages. It commits them, rolls them back, sends both decisions at once, or leaves the decision
 * to a check-back. It responds to check-backs until `close`.
 */
import type { Random } from '../../raft/index.ts';
import { ClientError, decideHalf, pollCheckBacks, prepareHalf } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { HALF_TOPIC_PREFIX } from '../../src/cluster/metadata/index.ts';
import { checkDecision, checkSent } from '../checkers/index.ts';
import type { QueueLedger } from '../checkers/index.ts';
import { PacedUser } from './paced-user.ts';
import type { PacedUserOptions } from './paced-user.ts';
import { recordId } from './record-content.ts';
import type { Stage } from './stage.ts';

export interface HalfSenderOptions extends PacedUserOptions {
  readonly targets: readonly string[];
  readonly random: Random;
}

const GROUP = 'orders';
export const HALF_TOPIC = HALF_TOPIC_PREFIX + GROUP;
const CHECK_TIMES = { checkAfterMs: 400, checkEveryMs: 700 };
const PENDING_MAX = 8;

export class HalfSender extends PacedUser {
  readonly #stage: Stage;
  readonly #options: HalfSenderOptions;
  readonly #client: KafkaClient;
  readonly #ledger: QueueLedger;
  #next = 0;

  constructor(stage: Stage, options: HalfSenderOptions) {
    super(stage.cluster, options);
    this.#stage = stage;
    this.#options = options;
    this.#client = stage.cluster.client(options.name, { requestTimeoutMs: 1500, callTimeoutMs: 3000 });
    this.#ledger = stage.invariants.queues.ledger(HALF_TOPIC, 0);
  }

  override start(): this {
    this.#serveCheckBacks().catch((error: unknown) => this.#stage.cluster.world.fail(error));
    return super.start();
  }

  close(): void {
    this.#client.close();
  }

  protected override async act(): Promise<void> {
    const { random, targets, name } = this.#options;
    if (this.pending > PENDING_MAX) return;
    const value = `${name}-${this.#next++}`;
    const topic = targets[random.below(targets.length)] ?? '';
    const id = await prepareHalf(this.#client, GROUP, { topic, key: null, value: Buffer.from(value) }, CHECK_TIMES);
    checkSent(this.#ledger, offsetOf(id), value);
    await this.#client.sleep(random.below(100));
    await Promise.all(Array.from({ length: random.below(3) }, () => this.#decide(id, value)));
  }

  async #decide(id: string, value: string): Promise<void> {
    const decision = this.#options.random.below(2) === 0 ? 'commit' : 'rollback';
    const message = checkSent(this.#ledger, offsetOf(id), value);
    (decision === 'commit' ? this.#ledger.committed : this.#ledger.cancelled).add(message.offset);
    checkDecision(message, await decideHalf(this.#client, GROUP, id, decision));
  }

  async #serveCheckBacks(): Promise<void> {
    const polls = this.#client.fork();
    while (!polls.closed) {
      try {
        const undecided = await pollCheckBacks(polls, GROUP, 10, 1000);
        const known = undecided.filter(() => this.#options.random.below(4) > 0);
        await Promise.all(known.map((each) => this.#decide(each.id, recordId(each))));
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        await new Promise<void>((resolve) => this.#stage.cluster.world.after(200, resolve));
      }
    }
  }
}

function offsetOf(id: string): number {
  return Number(id.split(':')[1]);
}
