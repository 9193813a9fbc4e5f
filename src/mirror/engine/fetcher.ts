/**
 * Copies the partitions of one mirror that this node leads, with one fetch at a time for each source broker.
 *
 * The next fetch does not wait for the last one's records to commit. A budget that all mirrors of the node share bounds those records.
 */
import { millis } from '../../../raft/index.ts';
import { ClientError, listOffsets, partitionName, refuseUnlessOk } from '../../client/index.ts';
import { mirrorCopyOf, mirrorErrorOf } from '../../cluster/metadata/index.ts';
import type { Mirror } from '../../cluster/metadata/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import type { Decoded, Encodable } from '../../kafka-wire/index.ts';
import type { Partition } from '../../partition/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { MirrorHost } from '../service.ts';
import { PartitionCopy } from './partition-copy.ts';
import type { CopyAction, CopyOwner } from './partition-copy.ts';
import { isMetadataCurrent, sourceError } from './source.ts';
import type { Source } from './source.ts';

const SCAN_INTERVAL_MS = 200;
const METADATA_AGE_MS = 5000;
const UNREACHABLE_MS = 800;
const LONG_POLL_MS = 500;
/** While some of a broker's partitions are held back, a fetch of the others must not keep them waiting. */
const SHORT_POLL_MS = 20;
/** Each fetch names all of its partitions. With many, a small response is followed by a pause, so that a trickle costs little CPU. */
const PARTITIONS_PER_PAUSE_MS = 25;
const HELD_BACK_MS = 50;
const FETCH_TIMEOUT_MS = 5000;
const RESPONSE_BYTES = { min: 1 << 20, max: 16 << 20 };
/** Bounds the responses that are under way, and again the records that wait for their commit. */
const NODE_BYTES_MAX = 64 << 20;

/** Shared by the fetchers of a node. */
export class FetchBudget {
  uncommittedBytes = 0;
  /** Source brokers that are being fetched from. */
  lanes = 0;
  readonly wakers = new Set<() => void>();
}

type FetchResponse = Decoded<typeof API_TABLE.fetch.schema.response>;
type FetchTopic = Encodable<typeof API_TABLE.fetch.schema.request>['topics'][number];

export class Fetcher {
  /** In fetch order: a copy that got records moves to the end, so that none starves. */
  readonly copies = new Map<Partition, PartitionCopy>();
  readonly #host: MirrorHost;
  readonly #source: Source;
  readonly #budget: FetchBudget;
  readonly #mirror: Pick<Mirror, 'name' | 'version'>;
  readonly #owner: CopyOwner;
  readonly #lanes = new Set<number>();
  #refreshAt = 0;
  #refreshError: string | null = null;

  constructor(host: MirrorHost, source: Source, budget: FetchBudget, mirror: Pick<Mirror, 'name' | 'version'>) {
    this.#host = host;
    this.#source = source;
    this.#budget = budget;
    this.#mirror = mirror;
    this.#owner = {
      mirror: mirror.name,
      clock: host.options.ports.clock,
      onUncommitted: (bytes) => {
        budget.uncommittedBytes += bytes;
        if (bytes < 0) for (const wake of [...budget.wakers]) wake();
      },
      onRefused: (copy, reason) => {
        copy.retry(reason);
        void this.#reportFailure(copy, reason);
      },
    };
  }

  /** Runs until the source's client is closed. */
  async run(): Promise<void> {
    const { client } = this.#source;
    while (!client.closed) {
      this.#scan();
      if (this.copies.size > 0 && this.#now() >= this.#refreshAt) await this.#refresh();
      for (const copy of this.copies.values()) {
        const leader = this.#leaderOf(copy)?.leader;
        if (leader === undefined) {
          copy.error = this.#refreshError ?? 'source: the partition has no leader';
          this.#refreshAt = 0;
        } else if (!this.#lanes.has(leader)) void this.#runLane(leader);
      }
      await client.sleep(SCAN_INTERVAL_MS);
    }
  }

  #now(): number {
    return this.#owner.clock.now();
  }

  /** Keeps one copy for each partition that this node leads and that has not failed. */
  #scan(): void {
    const image = this.#host.image();
    const mirror = image.mirrors.get(this.#mirror.name);
    const led = new Set<Partition>();
    for (const [name, entry] of mirror?.topics ?? []) {
      const topic = mirror === undefined || mirrorErrorOf(entry) !== null ? null : mirrorCopyOf(image, mirror, name);
      for (const { topicId, index, leader } of topic?.partitions ?? []) {
        const partition =
          leader === this.#host.options.config.node ? this.#host.hosting.partition(topicId, index) : null;
        if (partition === null || partition.leading === null) continue;
        led.add(partition);
        const known = this.copies.get(partition);
        if (known?.isLeading === true && known.start === (entry.starts[index] ?? 0)) continue;
        const copy = new PartitionCopy(this.#owner, partition, entry);
        // A skip must not reset the lag.
        if (known?.isLeading === true) copy.caughtUpAt = known.caughtUpAt;
        this.copies.set(partition, copy);
      }
    }
    for (const partition of this.copies.keys()) if (!led.has(partition)) this.copies.delete(partition);
  }

  async #refresh(): Promise<void> {
    this.#refreshAt = this.#now() + METADATA_AGE_MS;
    try {
      await this.#source.client.refresh([...new Set([...this.copies.keys()].map(({ id }) => id.topic))]);
      this.#refreshError = null;
    } catch (error) {
      this.#refreshError = sourceError(error);
      await this.#source.client.sleep(UNREACHABLE_MS);
    }
  }

  #leaderOf({
    partition: { id },
    sourceTopicId,
  }: PartitionCopy): { readonly leader: number; readonly term: number } | null {
    const { clusterId, topics } = this.#source.client.metadata;
    const topic = topics.get(id.topic);
    const known =
      clusterId === this.#source.settings.sourceClusterId && topic?.id === sourceTopicId
        ? topic.partitions[id.index]
        : undefined;
    return known === undefined || known.leader === null ? null : { leader: known.leader, term: known.term };
  }

  async #runLane(broker: number): Promise<void> {
    const budget = this.#budget;
    this.#lanes.add(broker);
    budget.lanes += 1;
    while (!this.#source.client.closed) {
      const assigned = [...this.copies.values()].filter((copy) => this.#leaderOf(copy)?.leader === broker);
      if (assigned.length === 0) break;
      const now = this.#now();
      const ready = budget.uncommittedBytes < NODE_BYTES_MAX ? assigned.filter((copy) => copy.isReady(now)) : [];
      if (ready.length === 0) await sleep(this.#owner.clock, HELD_BACK_MS, budget.wakers);
      else await this.#fetch(broker, ready, ready.length < assigned.length ? SHORT_POLL_MS : LONG_POLL_MS);
    }
    budget.lanes -= 1;
    this.#lanes.delete(broker);
  }

  async #fetch(broker: number, copies: readonly PartitionCopy[], maxWaitMs: number): Promise<void> {
    const { client } = this.#source;
    const epochs = new Map(copies.map((copy) => [copy, this.#leaderOf(copy)?.term ?? -1]));
    for (const copy of copies) copy.isBusy = true;
    for (const [copy, epoch] of epochs) if (copy.needsVerification(epoch)) await copy.prepareVerification();
    const maxBytes = Math.floor(
      Math.max(RESPONSE_BYTES.min, Math.min(RESPONSE_BYTES.max, NODE_BYTES_MAX / this.#budget.lanes)),
    );
    let actions: ReadonlyMap<PartitionCopy, CopyAction> = new Map();
    let bytes = 0;
    try {
      const request = { maxWaitMs, minBytes: 1, maxBytes, topics: fetchTopics(epochs) };
      const response = await client.on(broker, API_TABLE.fetch.schema, request, FETCH_TIMEOUT_MS);
      refuseUnlessOk(response.errorCode, 'fetch');
      if (!client.closed) actions = this.#accept(copies, response);
      bytes = recordBytes(response);
    } catch (error) {
      for (const copy of copies) copy.retry(sourceError(error));
      this.#refreshAt = 0;
    }
    for (const copy of copies) copy.isBusy = false;
    for (const [copy, action] of actions) void this.#follow(copy, action, epochs.get(copy) ?? -1);
    const pauseMs = Math.floor(copies.length / PARTITIONS_PER_PAUSE_MS);
    if (pauseMs > 0 && bytes < RESPONSE_BYTES.min / 2) await client.sleep(pauseMs);
  }

  /** Returns the actions that need more than another fetch. */
  #accept(copies: readonly PartitionCopy[], response: FetchResponse): ReadonlyMap<PartitionCopy, CopyAction> {
    // Depending on its version, a response has either the names or the ids of topics.
    const byName = response.responses[0]?.topic !== '';
    const keyOf = ({ partition: { id }, sourceTopicId }: PartitionCopy): string =>
      `${byName ? id.topic : sourceTopicId} ${id.index}`;
    const asked = new Map(copies.map((copy) => [keyOf(copy), copy]));
    const isExhaustive = response.throttleTimeMs === 0 && recordBytes(response) === 0;
    const actions = new Map<PartitionCopy, CopyAction>();
    for (const { topic, topicId, partitions } of response.responses) {
      for (const fetched of partitions) {
        const copy = asked.get(`${byName ? topic : topicId} ${fetched.partitionIndex}`);
        if (copy === undefined || this.copies.get(copy.partition) !== copy) continue;
        const { position, isVerified } = copy;
        const action = copy.accept(fetched, isExhaustive);
        if (action.kind !== 'continue') actions.set(copy, action);
        if (copy.position === position && copy.isVerified === isVerified) continue;
        this.copies.delete(copy.partition);
        this.copies.set(copy.partition, copy);
      }
    }
    return actions;
  }

  /** The copy fetches nothing meanwhile. */
  async #follow(copy: PartitionCopy, action: CopyAction, epoch: number): Promise<void> {
    if (action.kind === 'refresh-metadata') {
      this.#refreshAt = 0;
      return;
    }
    copy.isBusy = true;
    try {
      const verdict =
        action.kind === 'check-range'
          ? copy.acceptRange(await this.#offsetOf(copy, 'earliest'), await this.#offsetOf(copy, 'latest'))
          : action;
      const entry = this.#host.image().mirrors.get(this.#mirror.name)?.topics.get(copy.partition.id.topic);
      if (verdict.kind === 'fail' && verdict.resumeAt !== undefined && entry?.isFirstCopy === true)
        await this.#skip(copy, verdict.resumeAt);
      else if (verdict.kind === 'fail') await this.#confirmFailure(copy, verdict.reason, epoch);
    } catch (error) {
      copy.retry(sourceError(error));
      this.#refreshAt = 0;
    }
    copy.isBusy = false;
  }

  /** The controller counts the offsets and stores the new start, and the next scan continues there. */
  async #skip(copy: PartitionCopy, to: number): Promise<void> {
    const { id, highWatermark, logEnd } = copy.partition;
    const { name, version } = this.#mirror;
    // Offsets are looked up by name, so they could be those of a recreated topic.
    await this.#source.client.refresh([id.topic]);
    // Uncommitted records may still be lost, and would then be missing from the count.
    if (highWatermark === logEnd && this.#leaderOf(copy) !== null) {
      const change = {
        kind: 'topic-skip',
        version,
        topicId: id.topicId,
        partition: id.index,
        from: logEnd,
        to,
      } as const;
      await this.#host.commands().submit({ kind: 'change-mirror', name, change }, millis(FETCH_TIMEOUT_MS));
    }
    copy.retry(null);
  }

  async #offsetOf({ partition: { id } }: PartitionCopy, place: 'earliest' | 'latest'): Promise<number> {
    const wanted = { topic: id.topic, partition: id.index };
    const result = (await listOffsets(this.#source.client, [wanted], place)).get(partitionName(wanted));
    if (result === undefined) throw new ClientError('protocol', 'empty ListOffsets response');
    if (result instanceof ClientError) throw result;
    return result.offset;
  }

  /** A leader that has been replaced without knowing it has a shorter log, so only the current one can fail a topic. */
  async #confirmFailure(copy: PartitionCopy, reason: string, epoch: number): Promise<void> {
    const isCurrent = await isMetadataCurrent(this.#source, ({ name }) => name === copy.partition.id.topic);
    if (isCurrent && this.#leaderOf(copy)?.term === epoch) await this.#reportFailure(copy, reason);
    else this.#refreshAt = 0;
    copy.retry(reason);
  }

  /** If the report is lost, the copy meets the same failure again. */
  async #reportFailure({ partition: { id } }: PartitionCopy, reason: string): Promise<void> {
    const { name, version } = this.#mirror;
    const change = {
      kind: 'topic-failure',
      version,
      topicId: id.topicId,
      failure: `partition ${id.index}: ${reason}`,
    } as const;
    await this.#host.commands().submit({ kind: 'change-mirror', name, change }, millis(FETCH_TIMEOUT_MS));
  }
}

function recordBytes({ responses }: FetchResponse): number {
  let bytes = 0;
  for (const { partitions } of responses) for (const { records } of partitions) bytes += records?.length ?? 0;
  return bytes;
}

/** Keeps the order of the copies, in which the source fills the response, so a topic may appear more than once. */
function fetchTopics(epochs: ReadonlyMap<PartitionCopy, number>): readonly FetchTopic[] {
  const topics: (FetchTopic & { partitions: FetchTopic['partitions'][number][] })[] = [];
  for (const [copy, epoch] of epochs) {
    const request = copy.request(epoch);
    if (request === null) continue;
    const { topic } = copy.partition.id;
    const last = topics.at(-1);
    if (last?.topic === topic) last.partitions.push(request);
    else topics.push({ topic, topicId: copy.sourceTopicId, partitions: [request] });
  }
  return topics;
}
