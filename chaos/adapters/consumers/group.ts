/**
 * What the scenarios of `consume` share: keyed records on two topics, and members of a group that pause, stop and crash.
 *
 * Some or all records have old timestamps. Half of the groups start late, from `'latest'`. Their first member starts during a failover and
 * stops or crashes at once. Such a group must get every record that is sent after that member's `consume` has resolved.
 */
import type { ConsumerRunner, Topics } from '../../../src/client/api/topics/topic-types.ts';
import { ClientError } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { listOffsets } from '../../../src/client/log-offsets.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import type { Native } from '../native/clients.ts';
import { checkRefusal, createTopic } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { hideLeader } from './hidden-leader.ts';

const [KEYS, BURST, BURST_EVERY_MS] = [5, 6, 500];
const LAG_EVERY_MS = 500;
const OLD_MS = 3_600_000;
/** A late group waits about this long for a failover. Without one, a leader is hidden from its first member. */
const FAILOVER_WAIT_MS = 2000;
const PROBE_MS = 200;

export type Consume = (
  native: Native,
  topics: Topics,
  options: { readonly group: string; readonly from: 'earliest' | 'latest' },
) => Promise<ConsumerRunner>;

/** Its value is unique. */
export interface Input {
  readonly value: string;
  /** Its topic and key. */
  readonly lane: string;
  readonly topic: string;
  readonly partition: number;
}

export class Group {
  /** Those that the group must get, in the order of their sends, which for each key is that of the log. */
  readonly confirmed: Input[] = [];
  readonly topics: readonly [string, string];
  readonly #context: ScenarioContext;
  readonly #isSpared: () => boolean;
  readonly #from: 'earliest' | 'latest';
  #isStartFixed: boolean;
  /** Resolves once the first member of a late group has come and gone. */
  #opening: Promise<void> | null = null;

  /** @param isSpared while it holds no member ends, so that one can take over from a stalled member in time */
  constructor(context: ScenarioContext, isSpared: () => boolean = () => false) {
    this.#isSpared = isSpared;
    this.#context = context;
    this.topics = [`${context.name}.in-1`, `${context.name}.in-2`];
    this.#from = context.random.below(2) === 0 ? 'latest' : 'earliest';
    this.#isStartFixed = this.#from === 'earliest';
  }

  /** A power loss on all nodes may have taken back records, commits and parts of transactions. */
  get mayHaveLostData(): boolean {
    return this.#context.health.mayBeUnsynced(0, Infinity);
  }

  async createTopics(): Promise<void> {
    const context = this.#context;
    await Promise.all(this.topics.map((topic) => createTopic(context, topic, {}, 1 + context.random.below(2))));
  }

  /** Sends until the drain. Resolves to true once the group has committed everything. */
  async feed(user: User): Promise<boolean> {
    const context = this.#context;
    const { client } = connectNatively(context, user);
    // One current timestamp would hide a start that is looked up by time.
    const areAllOld = !user.oneIn(3);
    const send = async (number: number): Promise<readonly Input[]> => {
      const [topic, key, value] = [user.pick(...this.topics), `k${user.random.below(KEYS)}`, `record ${number}`];
      const timestamp = areAllOld || user.oneIn(2) ? Math.floor(user.ports.clock.wallNow()) - OLD_MS : undefined;
      const isOwed = this.#isStartFixed;
      const sent = await orClientError(
        client.produce(topic, value, { key, timestamp, compression: user.pick('none', 'lz4') }),
      );
      return sent instanceof ClientError || !isOwed
        ? []
        : [{ value, lane: `${topic} ${key}`, topic, partition: sent.partition }];
    };
    for (let first = 0; context.isBusy(); first += BURST) {
      this.confirmed.push(...(await Promise.all(Array.from({ length: BURST }, (_, at) => send(first + at)))).flat());
      await user.pause(BURST_EVERY_MS);
    }
    let [isCommitted, isWaiting] = [false, true];
    const committed = context.expect(
      `group ${context.name} commits everything`,
      () => isCommitted || this.mayHaveLostData,
    );
    void committed.then(() => (isWaiting = false));
    for (const isOver = (): boolean => !isWaiting; !isOver(); await user.sleep(LAG_EVERY_MS)) {
      const found = await orClientError(client.groupLag(context.name));
      if (found === null || found instanceof ClientError) continue;
      isCommitted ||=
        found.lag === 0 && new Set(found.partitions.map(({ topic }) => topic)).size === this.topics.length;
    }
    return isCommitted;
  }

  async serve(user: User, consume: Consume, ports: KafkaClient['ports'] = user.ports): Promise<void> {
    const context = this.#context;
    if (this.#from === 'latest') await (this.#opening ??= this.#open(user, consume, ports));
    for (;;) {
      const since = context.ledger.now();
      const native = connectNatively(context, user, ports);
      const consumer = await this.#start(user, consume, native);
      const failure = await Promise.race([orClientError(consumer.done), this.#disturb(user, consumer)]);
      if (failure !== undefined) checkRefusal(context, since, `${user.name} ended (${failure.message})`);
      if (user.oneIn(3)) native.kafka.close();
      await native.client.close({ timeout: 5000 });
      await user.pause(200);
    }
  }

  #start(user: User, consume: Consume, native: Native): Promise<ConsumerRunner> {
    const context = this.#context;
    const topics = user.oneIn(2) ? this.topics : new RegExp(`^${context.name}\\.in-`);
    return insist(context, user, () => consume(native, topics, { group: context.name, from: this.#from }));
  }

  async #open(user: User, consume: Consume, ports: KafkaClient['ports']): Promise<void> {
    const [context, since] = [this.#context, this.#context.ledger.now()];
    const native = connectNatively(context, user, ports);
    const place = { topic: user.pick(...this.topics), partition: 0 };
    if (!(await this.#awaitFailover(user))) hideLeader(native.kafka, place, () => true);
    const consumer = await this.#start(user, consume, native);
    this.#isStartFixed = true;
    const ended = orClientError(consumer.done);
    if (user.oneIn(2)) native.kafka.close();
    await native.client.close({ timeout: 5000 });
    const failure = await ended;
    if (failure !== undefined) checkRefusal(context, since, `${user.name} ended (${failure.message})`);
    await user.pause(2 * BURST_EVERY_MS);
  }

  /** Resolves to true as soon as a leader of the topics does not respond. */
  async #awaitFailover(user: User): Promise<boolean> {
    const { kafka } = connectNatively(this.#context, user);
    const places = this.topics.map((topic) => ({ topic, partition: 0 }));
    await orClientError(kafka.refresh(this.topics));
    let isFailing = false;
    for (let left = user.random.below((2 * FAILOVER_WAIT_MS) / PROBE_MS); left > 0 && !isFailing; left -= 1) {
      await user.sleep(PROBE_MS);
      const results = await listOffsets(kafka, places, 'latest', { timeoutMs: PROBE_MS });
      isFailing = [...results.values()].some((result) => result instanceof ClientError);
    }
    kafka.close();
    return isFailing;
  }

  /** Resolves when the member is to end, which is never once the drain has begun. */
  async #disturb(user: User, consumer: ConsumerRunner): Promise<void> {
    for (await user.pause(2000); this.#context.isBusy(); await user.pause(2000)) {
      if (user.oneIn(3) && !this.#isSpared()) return;
      consumer.pause(user.pick({}, { partition: 0 }, { topic: this.topics[0] }));
      await user.pause(200);
      consumer.resume();
    }
    await new Promise(() => undefined);
  }
}
