/**
 * Members with `maxAttempts` and a `timeout`, whose handlers throw, hang and meet poison. The dead-letter queue may be full, and one
 * partition may seem to have no leader until the others are finished.
 *
 *   J13  a group passes a message only once it has succeeded or is in the dead-letter queue, which gets only what failed alone
 */
import type { ConsumeOptions, TopicMessage } from '../../../src/client/api/topics/topic-types.ts';
import type { Message } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import { createQueue } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { Group } from './group.ts';
import type { Input } from './group.ts';
import { hideLeader } from './hidden-leader.ts';

const MAX_ATTEMPTS = 2;
const TIMEOUT_MS = 400;
/** For the last letters to reach the reader. */
const SETTLE_MS = 2000;

const isPoison = (value: string): boolean => Number(value.replace(/\D/g, '')) % 13 === 3;

class Run {
  readonly group: Group;
  readonly queue: string;
  readonly #context: ScenarioContext;
  readonly #inTransactions: boolean;
  readonly #succeeded = new Set<string>();
  readonly #hadLastAttempt = new Set<string>();
  /** By value, the ids of its dead letters. */
  readonly #letters = new Map<string, Set<string>>();
  #isLeaderHidden: boolean;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.group = new Group(context);
    this.queue = `${context.name}.dlq`;
    this.#inTransactions = context.random.below(3) === 0;
    this.#isLeaderHidden = context.random.below(2) === 0;
  }

  serve(user: User): Promise<void> {
    const context = this.#context;
    return this.group.serve(user, ({ client, kafka }, topics, shared) => {
      hideLeader(kafka, { topic: this.group.topics[0], partition: 0 }, () => this.#isLeaderHidden);
      const handle = async (messages: readonly TopicMessage[]): Promise<void> => {
        const values = messages.map((message) => message.text());
        if (messages.length === 1 && (messages[0]?.attempts ?? 0) >= MAX_ATTEMPTS)
          this.#hadLastAttempt.add(values.join());
        if (values.some(isPoison) || (context.isBusy() && user.oneIn(12))) {
          if (context.isBusy() && user.oneIn(3)) await new Promise(() => undefined);
          throw new Error('planned failure');
        }
        for (const value of values) this.#succeeded.add(value);
        if (!this.#inTransactions) return;
        await orClientError(
          client.atomically((tx) => {
            for (const message of messages) tx.ack(message);
          }),
        );
      };
      const options: ConsumeOptions = {
        ...shared,
        commit: this.#inTransactions ? 'transaction' : 'handler',
        timeout: TIMEOUT_MS,
        maxAttempts: MAX_ATTEMPTS,
        deadLetterTopic: this.queue,
      };
      const concurrency = this.#inTransactions ? undefined : user.pick(undefined, 4);
      return user.oneIn(2)
        ? client.consume(topics, handle, { ...options, batch: 6 })
        : client.consume(topics, (message) => handle([message]), { ...options, concurrency });
    });
  }

  /** It starts with the drain, so a queue with a limit stays full until then. */
  async read(user: User): Promise<void> {
    const context = this.#context;
    while (context.isBusy()) await user.sleep(250);
    const { client } = connectNatively(context, user);
    const note = (letter: Message): void =>
      void this.#letters.set(letter.text(), (this.#letters.get(letter.text()) ?? new Set<string>()).add(letter.id));
    const worker = (await insist(context, user, () => client.queue(this.queue))).work(note, { concurrency: 50 });
    const isHidden = ({ topic, partition }: Input): boolean => topic === this.group.topics[0] && partition === 0;
    const wasReached = (input: Input): boolean =>
      isHidden(input) || this.#succeeded.has(input.value) || this.#hadLastAttempt.has(input.value);
    if (this.#isLeaderHidden)
      await context.expect(
        'the partitions beside one without a leader are handled',
        () => this.group.mayHaveLostData || this.group.confirmed.every(wasReached),
      );
    this.#isLeaderHidden = false;
    await worker.done;
  }

  async feedAndCheck(user: User): Promise<void> {
    const [context, { group }] = [this.#context, this];
    if (!(await group.feed(user)) || group.mayHaveLostData) return;
    const { client } = connectNatively(context, user);
    const queue = await insist(context, user, () => client.queue(this.queue));
    for (let left = 1; left > 0; await user.sleep(SETTLE_MS)) {
      const { ready, delayed, acquired } = await insist(context, user, () => queue.counts());
      left = ready + delayed + acquired;
    }
    if (group.mayHaveLostData) return;
    const report = (text: string): void => context.ledger.report('J13', text);
    for (const { value } of group.confirmed) {
      checked('J13');
      const letters = this.#letters.get(value)?.size ?? 0;
      if (letters === 0 && !this.#succeeded.has(value))
        return report(`the group has passed ${value}, which neither succeeded nor is a dead letter`);
      if (letters > 0 && !this.#hadLastAttempt.has(value))
        return report(`${value} is a dead letter, although it never had its last attempt alone`);
      if (letters > 1 && this.#inTransactions) return report(`${value} has ${letters} dead letters`);
    }
  }
}

export const consumePoison: Scenario = {
  protocols: [],
  async start(context) {
    const run = new Run(context);
    const limit = context.random.below(2) === 0 ? { 'queue.max.length': 2 } : {};
    await Promise.all([run.group.createTopics(), createQueue(context, run.queue, limit)]);
    for (const name of ['a', 'b']) context.spawn(name, (user) => run.serve(user));
    context.spawn('reader', (user) => run.read(user));
    context.task('producer', (user) => run.feedAndCheck(user));
  },
};
