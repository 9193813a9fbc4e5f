/**
 * Rounds of: send a backlog, change the policy that its index depends on, then purge it while more is sent. Nobody consumes.
 *
 *   J10  a purge returns the number of messages that it removed, and removes none that was sent after it began
 */
import { ClientError } from '../../../src/client/index.ts';
import type { Client, Queue } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import { createQueue } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

const YEAR_MS = 365 * 86_400_000;

class PurgeRounds {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #client: Client;
  readonly #queue: Queue;
  /** Confirmed, and out of reach of every purge so far. */
  #owed = 0;
  /** What a purge that failed may have left. */
  #left = 0;
  /** Sends that failed. They may be stored at any time. */
  #unconfirmed = 0;

  constructor(context: ScenarioContext, user: User, client: Client, queue: Queue) {
    this.#context = context;
    this.#user = user;
    this.#client = client;
    this.#queue = queue;
  }

  async round(): Promise<void> {
    const [user, { name, health, ledger }] = [this.#user, this.#context];
    // The largest takes more than one slice of a purge and of a policy change.
    await this.#send(user.oneIn(8) ? 1100 : user.pick(1, 5, 40));
    const config = {
      'queue.ttl.ms': user.pick(-1, 10 * YEAR_MS, 20 * YEAR_MS),
      'queue.order': user.pick('none', 'key', 'group'),
      'queue.max.bytes.counted': user.pick('stored', 'values'),
    };
    await orClientError(this.#client.queue(name, { config }));
    await user.pause(300);
    if (this.#owed % 3 === 2) await this.#purgeDelayed();
    const least = this.#owed;
    const later: Promise<void>[] = [];
    const most = least + this.#left + this.#unconfirmed;
    this.#owed = 0;
    const purged = await orClientError(this.#queue.purge({ onProgress: () => void later.push(this.#send(1)) }));
    await Promise.all(later);
    this.#left = purged instanceof ClientError ? this.#left + least : 0;
    if (purged instanceof ClientError || health.mayBeUnsynced(0, Infinity)) return;
    checked('J10');
    if (purged < least || purged > most)
      ledger.report('J10', `a purge of ${name} returned ${purged}, but ${least} to ${most} messages were waiting`);
  }

  /** If its count is wrong, so is that of the next purge. */
  async #purgeDelayed(): Promise<void> {
    const purged = await orClientError(this.#queue.purge({ state: 'delayed' }));
    const taken = purged instanceof ClientError ? this.#owed : Math.min(purged, this.#owed);
    if (purged instanceof ClientError) this.#left += taken;
    this.#owed -= taken;
  }

  async #send(count: number): Promise<void> {
    const user = this.#user;
    const messages = Array.from({ length: count }, (_each, at) => ({
      value: 'x',
      options: { key: `k${user.pick(1, 2, 3)}`, priority: at % 2, ...(user.oneIn(3) && { delay: YEAR_MS }) },
    }));
    const sent = await orClientError(this.#queue.sendBulk(messages));
    if (sent instanceof ClientError) this.#unconfirmed += count;
    else this.#owed += count;
  }
}

export const bulkJobs: Scenario = {
  protocols: [],
  async start(context) {
    const { name, random } = context;
    await createQueue(context, name, {}, 1 + random.below(2));
    context.task('operator', async (user) => {
      const { client, kafka } = connectNatively(context, user);
      const rounds = new PurgeRounds(context, user, client, await insist(context, user, () => client.queue(name)));
      while (context.isBusy()) await rounds.round();
      kafka.close();
    });
  },
};
