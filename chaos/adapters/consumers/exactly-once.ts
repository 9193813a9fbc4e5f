/**
 * Members turn each record into a record and a job with `atomically`. They lose responses, fail before and after their commits,
 * catch those failures or hang, and one stalls until its group has gone on without it.
 *
 *   J12  each consumed message yields its outputs exactly once
 */
import type { Message } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import { BlockingProcess } from '../../sim/index.ts';
import { connectNatively, insist } from '../native/clients.ts';
import { createQueue, createTopic } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import { losingCommits } from '../transfers/lost-responses.ts';
import type { User } from '../user.ts';
import { Group } from './group.ts';
import type { Consume } from './group.ts';

/** Longer than a session and the rebalance after it. */
const STALL_MS = 16_000;
/** For a duplicate to reach the readers. */
const SETTLE_MS = 1000;
const TIMEOUT_MS = 2000;

class Run {
  readonly group: Group;
  readonly topic: string;
  readonly queue: string;
  readonly #context: ScenarioContext;
  /** By output and value, the ids of the messages that carry it. */
  readonly #outputs = new Map<string, Set<string>>();
  #stall: 'due' | 'running' | 'over' = 'due';

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.group = new Group(context, () => this.#stall === 'running');
    [this.topic, this.queue] = [`${context.name}.records`, `${context.name}.jobs`];
  }

  serve(user: User): Promise<void> {
    const context = this.#context;
    const process = new BlockingProcess(losingCommits(user.ports, () => context.isBusy() && user.oneIn(8)));
    const mayFail = (): void => {
      if (context.isBusy() && user.oneIn(8)) throw new Error('planned failure');
    };
    const consume: Consume = async ({ client }, topics, shared) => {
      const queue = await client.queue(this.queue);
      const timeout = user.pick(undefined, TIMEOUT_MS);
      const move = async (messages: readonly Message[]): Promise<void> => {
        const stalls = this.#stall === 'due' && context.isBusy() && user.oneIn(3);
        if (stalls) {
          this.#stall = 'running';
          process.block(STALL_MS);
        }
        const commit = client.atomically(async (tx) => {
          for (const message of messages) {
            if (!stalls && user.oneIn(messages.length)) mayFail();
            tx.produce(this.topic, message.text(), { key: message.key });
            tx.send(queue, message.text());
            tx.ack(message);
          }
          if (stalls) return;
          mayFail();
          if (timeout !== undefined && context.isBusy() && user.oneIn(16))
            await user.sleep(user.pick(1.5, 1000) * timeout);
        });
        const [result] = await Promise.allSettled([commit]);
        if (stalls) this.#stall = 'over';
        if (result.status === 'rejected' && user.oneIn(3)) throw result.reason as unknown;
      };
      const moveBatch = async (messages: readonly Message[]): Promise<void> => {
        const parts = user.oneIn(2) ? [messages] : messages.map((message) => [message]);
        for (const part of parts) await move(part);
        mayFail();
      };
      const options = { ...shared, timeout, commit: 'transaction' } as const;
      return user.oneIn(3)
        ? client.consume(topics, (message) => moveBatch([message]), options)
        : client.consume(topics, moveBatch, { ...options, batch: 8 });
    };
    return this.group.serve(user, consume, process);
  }

  /** It starts with the drain, when no power loss can truncate a log behind it. */
  async read(user: User): Promise<void> {
    const context = this.#context;
    while (context.isBusy()) await user.sleep(250);
    const { client } = connectNatively(context, user);
    const note = (message: Message): void => {
      const name = `${message.topic} ${message.text()}`;
      this.#outputs.set(name, (this.#outputs.get(name) ?? new Set<string>()).add(message.id));
    };
    const queue = await insist(context, user, () => client.queue(this.queue));
    const reader = await insist(context, user, () => client.consume(this.topic, note, { from: 'earliest' }));
    await Promise.all([reader.done, queue.work(note, { concurrency: 50 }).done]);
  }

  async feedAndCheck(user: User): Promise<void> {
    const [context, { group }] = [this.#context, this];
    if (!(await group.feed(user)) || group.mayHaveLostData) return;
    const expected = group.confirmed.flatMap(({ value }) => [`${this.topic} ${value}`, `${this.queue} ${value}`]);
    const missing = (): string | undefined => expected.find((name) => !this.#outputs.has(name));
    await context.expect(
      'the outputs of all consumed messages arrive',
      () => this.#stall !== 'running' && missing() === undefined,
    );
    await user.sleep(SETTLE_MS);
    checked('J12');
    const [name, ids = []] = [...this.#outputs].find(([, { size }]) => size > 1) ?? [];
    if (name !== undefined) context.ledger.report('J12', `${name} was stored more than once: ${[...ids].join(', ')}`);
    if (missing() !== undefined)
      context.ledger.report('J12', `${missing()} is missing, although its input is committed`);
  }
}

export const consumeOnce: Scenario = {
  protocols: [],
  async start(context) {
    const run = new Run(context);
    await Promise.all([
      run.group.createTopics(),
      createTopic(context, run.topic, {}, 2),
      createQueue(context, run.queue),
    ]);
    for (const name of ['a', 'b']) context.spawn(name, (user) => run.serve(user));
    context.spawn('reader', (user) => run.read(user));
    context.task('producer', (user) => run.feedAndCheck(user));
  },
};
