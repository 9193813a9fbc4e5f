/**
 * Members with `concurrency` or batches, whose handlers wait and throw.
 *
 *   J11  a message starts only after the earlier ones of its key have succeeded, and its group skips none
 */
import type { Message } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { Group } from './group.ts';

class Run {
  readonly group: Group;
  readonly #context: ScenarioContext;
  /** By value: the first start and the first success, as positions in one sequence of events. */
  readonly #started = new Map<string, number>();
  readonly #succeeded = new Map<string, number>();
  #events = 0;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.group = new Group(context);
  }

  serve(user: User): Promise<void> {
    const context = this.#context;
    return this.group.serve(user, ({ client, kafka }, topics, shared) => {
      const running = new Set<string>();
      const handle = async (message: Message): Promise<void> => {
        const [value, lane] = [message.text(), `${message.topic} ${message.key}`];
        if (running.has(lane))
          context.ledger.report('J11', `${user.name} ran ${value} beside another message of ${lane}`);
        running.add(lane);
        this.#note(this.#started, value);
        if (context.isBusy()) await kafka.sleep(user.pick(0, 5, 5, 50, 50, 1000));
        running.delete(lane);
        if (kafka.closed || (context.isBusy() && user.oneIn(6))) throw new Error('planned failure');
        this.#note(this.#succeeded, value);
      };
      const handleAll = async (messages: readonly Message[]): Promise<void> => {
        for (const message of messages) await handle(message);
      };
      const options = { ...shared, concurrency: user.pick(2, 8, 8) };
      return user.oneIn(4)
        ? client.consume(topics, handleAll, { ...options, batch: 3 })
        : client.consume(topics, handle, options);
    });
  }

  async feedAndCheck(user: User): Promise<void> {
    if (!(await this.group.feed(user)) || this.group.mayHaveLostData) return;
    const report = (text: string): void => this.#context.ledger.report('J11', text);
    const previous = new Map<string, string>();
    for (const { value, lane } of this.group.confirmed) {
      checked('J11');
      if (!this.#succeeded.has(value))
        return report(`the group has committed ${value}, for which no handler succeeded`);
      const before = previous.get(lane);
      if (before !== undefined && (this.#started.get(value) ?? 0) < (this.#succeeded.get(before) ?? 0))
        return report(`${value} started before ${before} had succeeded, both of ${lane}`);
      previous.set(lane, value);
    }
  }

  #note(firsts: Map<string, number>, value: string): void {
    if (!firsts.has(value)) firsts.set(value, (this.#events += 1));
  }
}

export const consumeKeys: Scenario = {
  protocols: [],
  async start(context) {
    const run = new Run(context);
    await run.group.createTopics();
    for (const name of ['a', 'b', 'c'].slice(context.random.below(2))) context.spawn(name, (user) => run.serve(user));
    context.task('producer', (user) => run.feedAndCheck(user));
  },
};
