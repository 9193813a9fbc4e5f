/**
 * Follows whether a group has stored a start for each partition that existed when `consume` was called.
 *
 * Each partition's owner stores its start when it has joined. `consume` waits for that, unless another member holds it up.
 */
import { ClientError } from '../../client-error.ts';
import type { KnownTopic } from '../../cluster-metadata.ts';
import { GroupAdmin } from '../../group-admin.ts';
import type { CommittedOffset } from '../../group-admin.ts';
import { SESSION_TIMEOUT_MS } from '../../group-membership.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { partitionName } from '../../leader-requests.ts';
import { storedCounts } from '../../partition-counts.ts';
import type { Wakeup } from '../wakeup.ts';
import { startOfCommit } from './group-starts.ts';
import { StartOffers } from './start-offers.ts';
import type { StartOffsets } from './start-offsets.ts';
import type { AssignedPartition } from './topic-types.ts';

const POLL_MS = 100;
/** A member without a running handler joins again at its next heartbeat, well within this time. */
const REJOIN_MS = 3000;
/** By then, a member that has died is removed. One that still stores nothing is another client, or may not read the topic. */
const SILENT_MS = SESSION_TIMEOUT_MS + 2000;
/** An owner that stores starts does so within this time after a rebalance. */
const LAST_WAIT_MS = 1000;
/** A node that lags behind may deny that a new topic exists. After this time, a missing topic counts as deleted. */
const DENIAL_MS = 5000;

export interface StoredStartContext {
  readonly kafka: KafkaClient;
  readonly wakeup: Wakeup;
  readonly group: string;
  readonly starts: StartOffsets;
  memberId(): string;
}

const keyOf = ({ topicId, partition }: AssignedPartition): string => `${topicId} ${partition}`;

const placesOf = (topics: readonly KnownTopic[]): readonly AssignedPartition[] =>
  topics.flatMap(({ name, id, partitions }) =>
    partitions.map(({ index }) => ({ topic: name, topicId: id, partition: index })),
  );

export class StoredStart {
  readonly #context: StoredStartContext;
  /** The partitions that are known to have a start. */
  #stored = new Set<string>();
  #unstored: readonly AssignedPartition[];
  /** `owed`: `consume` has resolved, and the start is stored at the first join. */
  #phase: 'reading' | 'waiting' | 'owed' | 'over' = 'reading';
  /** Of the first join. */
  #joinedAt: number | null = null;
  readonly #calledAt: number;
  /** The timeout counts from here. It leaves out the time in which the coordinator waits for more members. */
  #waitingSince: number;

  constructor(context: StoredStartContext) {
    this.#context = context;
    this.#calledAt = context.kafka.ports.clock.now();
    this.#waitingSince = this.#calledAt;
    this.#unstored = placesOf(context.starts.topics);
  }

  /** The first join waits for this, so that it offers only the starts that are missing. */
  get hasRead(): boolean {
    return this.#phase !== 'reading';
  }

  /** What a consumer that ends now must report. */
  get debt(): Error | null {
    const [first] = this.#unstored;
    if (this.#phase !== 'owed' || this.#joinedAt !== null || first === undefined) return null;
    return new Error(
      `the consumer stopped before it could join group ${this.#context.group} and store its start in ${partitionName(first)}. ` +
        'The next member starts where its own from option says; to skip no message, give it an earlier one',
    );
  }

  /** Resolves once the start is stored, or another member holds that up. Rejects at the call timeout, and once the consumer has ended. */
  async wait(): Promise<void> {
    const { kafka, wakeup, group } = this.#context;
    // A join that waits for the other members blocks the consumer's own connection.
    const reader = kafka.fork();
    let failure: unknown;
    const isDecided = (): boolean => this.#unstored.length === 0 || this.#phase === 'owed' || this.#phase === 'over';
    if (!isDecided()) {
      void Promise.allSettled([this.#poll(new GroupAdmin(reader), isDecided)]).then(([result]) => {
        if (result.status === 'fulfilled' || reader.closed) return;
        failure = result.reason;
        wakeup.notify();
      });
    }
    const isOver = (): boolean => isDecided() || failure !== undefined || kafka.closed;
    const timeLeft = (): number => this.#waitingSince + this.#timeoutMs - kafka.ports.clock.now();
    while (!isOver() && timeLeft() > 0) await wakeup.until(isOver, Math.ceil(timeLeft()));
    const isInTime = isDecided();
    if (this.#phase !== 'owed') this.#phase = 'over';
    reader.close();
    wakeup.notify();
    // The join meets such an error too, and `done` rejects with it.
    if (isInTime || (failure instanceof ClientError && !failure.retriable)) return;
    if (kafka.closed) throw new ClientError('closed', 'the client was closed');
    const message = `group ${group} did not store the consumer's start within ${this.#timeoutMs} ms; call consume again`;
    throw new ClientError('timeout', message, { cause: failure });
  }

  /** The starts of this member, for the partitions of `topics` that may have none. */
  offers(topics: readonly KnownTopic[]): StartOffers {
    const offers = new StartOffers();
    for (const place of placesOf(topics))
      if (!this.#stored.has(keyOf(place))) offers.add(place, this.#context.starts.of(place.topicId, place.partition));
    return offers;
  }

  /** The member has read `commits`, and then stored the starts of its own partitions. */
  onJoined(
    topics: readonly KnownTopic[],
    commits: readonly CommittedOffset[],
    own: readonly AssignedPartition[],
  ): void {
    this.#joinedAt ??= this.#context.kafka.ports.clock.now();
    this.#stored = new Set(own.map(keyOf));
    this.#note(topics, commits);
  }

  get #timeoutMs(): number {
    const { kafka } = this.#context;
    return kafka.callTimeoutMs || kafka.requestTimeoutMs;
  }

  #note(topics: readonly KnownTopic[], commits: readonly CommittedOffset[]): void {
    const { kafka, wakeup } = this.#context;
    const started = new Set(commits.filter((commit) => startOfCommit(commit) !== null).map(partitionName));
    const counts = storedCounts(commits);
    for (const place of placesOf(topics)) {
      const isNew = place.partition >= (counts.get(place.topic) ?? Infinity);
      if (isNew || started.has(partitionName(place))) this.#stored.add(keyOf(place));
    }
    const mayLag = kafka.ports.clock.now() - this.#calledAt < Math.min(DENIAL_MS, this.#timeoutMs / 2);
    const exists = ({ topic, topicId }: AssignedPartition): boolean =>
      mayLag || kafka.metadata.topics.get(topic)?.id === topicId;
    this.#unstored = this.#unstored.filter((place) => exists(place) && !this.#stored.has(keyOf(place)));
    wakeup.notify();
  }

  async #poll(groups: GroupAdmin, isDecided: () => boolean): Promise<void> {
    const { kafka, wakeup, group, starts } = this.#context;
    const { clock } = kafka.ports;
    // A member stores its starts before it runs a handler, so a group without commits has none running.
    let mayRunHandlers: boolean | null = null;
    let [heldBy, heldSince] = ['', 0];
    for (let attempt = 0; !isDecided(); attempt += 1) {
      const commits = await groups.commits(group, false);
      if (this.#phase === 'reading') this.#phase = 'waiting';
      mayRunHandlers ??= commits.length > 0;
      this.#note(starts.topics, commits);
      await kafka.sleep(Math.min(POLL_MS * (attempt + 1), REJOIN_MS / 6));
      const obstacle = isDecided() ? null : await this.#obstacle(groups, mayRunHandlers);
      if (obstacle?.by !== heldBy) [heldBy, heldSince] = [obstacle?.by ?? '', clock.now()];
      if (obstacle === null || isDecided() || clock.now() - heldSince < obstacle.patienceMs) continue;
      this.#phase = 'owed';
      wakeup.notify();
    }
  }

  /** Null if no other member holds up the start. `by` changes when the wait must begin again. */
  async #obstacle(groups: GroupAdmin, mayRunHandlers: boolean): Promise<{ by: string; patienceMs: number } | null> {
    const context = this.#context;
    const progress = await groups.progress(context.group).catch((error: unknown) => {
      if (error instanceof ClientError && error.code === 'GROUP_ID_NOT_FOUND') return null;
      throw error;
    });
    if (progress === null) return null;
    const { heartbeatAgeMs, description } = progress;
    const { coordinator, state, members } = description;
    const others = members.map(({ member }) => member).filter((id) => id !== context.memberId());
    const [isPreparing, now] = [state === 'PreparingRebalance', context.kafka.ports.clock.now()];
    const isDelayed = isPreparing && (others.length === 0 || heartbeatAgeMs < 0);
    if (isDelayed && this.#joinedAt === null) this.#waitingSince = now;
    if (isDelayed || others.length === 0) return null;
    const [busyMs, silentMs] = [Math.min(REJOIN_MS, this.#timeoutMs / 2), Math.min(SILENT_MS, this.#timeoutMs * 0.8)];
    // Members that keep arriving would restart the wait until the call times out, although none of them stores a start.
    const isLate = now - this.#waitingSince >= this.#timeoutMs * 0.8 && now - (this.#joinedAt ?? now) >= silentMs;
    if (isLate && state === 'Stable') return { by: 'late', patienceMs: LAST_WAIT_MS };
    return mayRunHandlers && isPreparing
      ? { by: `${coordinator}`, patienceMs: heartbeatAgeMs < busyMs ? busyMs : silentMs }
      : { by: `${coordinator} ${state} ${others.join()}`, patienceMs: silentMs };
  }
}
