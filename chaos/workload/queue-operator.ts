/** An operator who kicks, promotes and cancels messages, and redrives or retries dead letters. */
import type { Random } from '../../raft/index.ts';
import { MessageAdmin, QueueAdmin, SingleJobs } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { readDeadLetter } from '../../src/message/index.ts';
import { violated } from './history.ts';
import { PacedUser } from './paced-user.ts';
import type { PacedUserOptions } from './paced-user.ts';
import type { Stage } from './stage.ts';

export interface QueueOperatorOptions extends PacedUserOptions {
  readonly topic: string;
  readonly random: Random;
  /** Redrive this dead-letter queue, and do nothing else. */
  readonly redrives?: string;
}

export class QueueOperator extends PacedUser {
  readonly #stage: Stage;
  readonly #options: QueueOperatorOptions;
  readonly #client: KafkaClient;

  constructor(stage: Stage, options: QueueOperatorOptions) {
    super(stage.cluster, { ...options, oneAtATime: true });
    this.#stage = stage;
    this.#options = options;
    this.#client = stage.cluster.client(options.name, { requestTimeoutMs: 1500, callTimeoutMs: 2000 });
  }

  protected override async act(): Promise<void> {
    const { topic, random, redrives } = this.#options;
    const max = 1 + random.below(4);
    if (redrives !== undefined) return this.#redrive(redrives, max);
    const admin = new QueueAdmin(this.#client);
    const state = random.below(2) === 0 ? 'buried' : 'delayed';
    if (random.below(3) > 0) {
      if (state === 'buried' || max % 2 === 0) return void (await admin.kick({ topic }, state, max));
      const { promote } = new SingleJobs(this.#client, { topic });
      const delayed = await admin.peek({ topic }, { state, max });
      return void (await Promise.all(
        delayed.map(({ partition, offset }) => promote.add({ topic, partition, offset })),
      ));
    }
    const peeked = await admin.peek({ topic }, { state: random.below(2) === 0 ? 'ready' : state, max });
    const jobs = new SingleJobs(this.#client, { topic });
    await Promise.all(peeked.slice(0, 2).map(({ partition, offset }) => this.#cancel(jobs, partition, offset)));
  }

  async #cancel(jobs: SingleJobs, partition: number, offset: number): Promise<void> {
    const { topic } = this.#options;
    const ledger = this.#stage.invariants.queues.ledger(topic, partition);
    ledger.cancelled.add(offset);
    const message = ledger.messages.get(offset);
    if (message === undefined) violated('Q1', `a peek showed ${ledger.name}@${offset}, which is not committed`);
    if ((await jobs.cancel.add({ topic, partition, offset })) && message.state !== 'done')
      violated('Q2', `the cancellation of ${message.name} was confirmed, but it is ${message.state}`);
  }

  async #redrive(queue: string, max: number): Promise<void> {
    if (max > 1) return void (await new MessageAdmin(this.#client).redrive(queue, { max }));
    const [first] = await new QueueAdmin(this.#client).peek({ topic: queue }, { state: 'ready', max });
    const letter = readDeadLetter(first?.headers ?? []);
    if (letter === null) return;
    const source = { topic: letter.origin.topic, group: letter.group ?? undefined };
    await new SingleJobs(this.#client, source).retry.add(letter.origin);
  }
}
