/**
 * A client that fetches at any recorded offset and searches by time, on any replica and at both isolation levels.
 *
 *   T3  it gets the recorded batches without a skip, learns which are aborted, and is out of range only below the log start
 */
import type { Random } from '../../raft/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { API_TABLE, errorCode } from '../../src/kafka-wire/index.ts';
import { chunkBatches } from '../../src/tier/format/index.ts';
import { checked } from '../activity.ts';
import { recordsOf } from '../backup/log-view.ts';
import { pick } from '../nemesis/harm.ts';
import { RawLinks, violated } from '../workload/index.ts';
import type { RawLink, Stage } from '../workload/index.ts';
import { PacedUser } from '../workload/paced-user.ts';
import { markerType } from './recorded-log.ts';
import type { RecordedBatch, RecordedLog } from './recorded-log.ts';
import type { TierChecks } from './tier-checks.ts';

const TIMEOUT_MS = 2000;
const EVERY_MS = 60;
const OUT_OF_RANGE = errorCode('OFFSET_OUT_OF_RANGE');

interface Target {
  readonly log: RecordedLog;
  readonly node: number;
  readonly link: RawLink;
  readonly term: number;
  readonly offset: number;
  /** The node had the offset when it was asked, on its disk or below its local start. */
  readonly isReached: boolean;
  readonly isRemote: boolean;
}

type Aborted = readonly { readonly producerId: number; readonly firstOffset: number }[];

export class TierReader extends PacedUser {
  readonly #stage: Stage;
  readonly #checks: TierChecks;
  readonly #random: Random;
  readonly #client: KafkaClient;
  readonly #links: RawLinks;

  constructor(stage: Stage, checks: TierChecks, name: string) {
    super(stage.cluster, { name, everyMs: EVERY_MS, oneAtATime: true });
    [this.#stage, this.#checks, this.#random] = [stage, checks, stage.random(name)];
    this.#client = stage.cluster.client(name, { requestTimeoutMs: TIMEOUT_MS });
    this.#links = new RawLinks(this.#client.ports, name);
  }

  protected override async act(): Promise<void> {
    const target = await this.#pick();
    if (target === null) return;
    await (this.#random.below(4) === 0 ? this.#search(target) : this.#fetch(target));
  }

  async #pick(): Promise<Target | null> {
    const { cluster, history } = this.#stage;
    const random = this.#random;
    const log = pick(
      random,
      this.#checks.logs().filter(({ tier, start }) => start < tier.tieredEnd),
    );
    const record = log && cluster.image()?.topicsById.get(log.tier.topicId)?.partitions[log.tier.partition];
    if (log === null || record == null) return null;
    // After an unclean election, a follower serves its old records until it hears from the new leader.
    const asksAny = random.below(3) === 0 && !history.fragile.has(log.ledger.id.topic);
    const node = asksAny ? pick(random, record.replicas) : record.leader;
    const link = node === null ? null : await this.#links.to(node, { host: cluster.host(node), port: 9092 });
    if (node === null || link === null) return null;
    const hosted = cluster.node(node)?.node.hosting.partition(record.topicId, record.index);
    // Half of the reads begin where the next trim may overtake them.
    const from = random.below(2) === 0 ? log.start : Math.max(log.start, hosted?.localStart ?? 0);
    const offset = from + random.below(Math.max(1, log.tier.tieredEnd - from));
    const [isReached, isRemote] = [offset < (hosted?.logEnd ?? 0), offset < (hosted?.localStart ?? 0)];
    return { log, node, link, term: record.leaderTerm, offset, isReached, isRemote };
  }

  /** Tiering may have been turned off, or the topic deleted, while the request was on its way. */
  #isOwed({ log, offset }: Target): boolean {
    return this.#checks.logs().includes(log) && offset >= log.start && offset < log.tier.tieredEnd;
  }

  async #fetch(target: Target): Promise<void> {
    const { log, link, node, offset, term } = target;
    const [isolationLevel, partitionMaxBytes] = [this.#random.below(2), 1 << (6 * this.#random.below(4))];
    const place = { partition: log.tier.partition, currentLeaderEpoch: term, fetchOffset: offset, partitionMaxBytes };
    const topics = [{ topic: '', topicId: log.tier.topicId, partitions: [place] }];
    const body = { maxWaitMs: 100, minBytes: 1, maxBytes: 1 << 20, isolationLevel, topics };
    const found = (await link.request(API_TABLE.fetch.schema, 13, body, TIMEOUT_MS))?.responses[0]?.partitions[0];
    if (found === undefined || !this.#isOwed(target)) return;
    const what = `${this.name} fetched ${log.ledger.name}@${offset} from node ${node}`;
    checked('T3');
    if (found.errorCode === OUT_OF_RANGE && target.isReached)
      violated('T3', `${what} and was out of range, although the log starts at ${log.start}`);
    if (found.errorCode !== 0 || found.records === null || found.records.length === 0) return;
    const aborted = isolationLevel === 0 ? null : (found.abortedTransactions ?? []);
    const dropped = judgeBatches(what, log.from(offset), Buffer.from(found.records), aborted);
    if (target.isRemote) this.#stage.markers.reach(dropped > 0 ? 'tier-aborted-read' : 'tier-read');
  }

  async #search(target: Target): Promise<void> {
    const { log, link, node, offset, term } = target;
    const wanted = log.from(offset)[0]?.batch;
    if (wanted === undefined || wanted.header.control) return;
    const timestamp = wanted.header.maxTimestamp;
    const partitions = [{ partitionIndex: log.tier.partition, currentLeaderEpoch: term, timestamp }];
    const topics = [{ name: log.ledger.id.topic, partitions }];
    const body = { replicaId: -1, isolationLevel: this.#random.below(2), topics, timeoutMs: TIMEOUT_MS };
    const found = (await link.request(API_TABLE.listOffsets.schema, 7, body, TIMEOUT_MS))?.topics[0]?.partitions[0];
    if (found?.errorCode !== 0 || !this.#isOwed(target)) return;
    const first = log
      .from(log.start)
      .flatMap(({ batch }) => (batch.header.maxTimestamp < timestamp ? [] : recordsOf(batch.bytes)))
      .find((record) => record.offset >= log.start && record.timestamp >= timestamp);
    // A new leader's last stable offset may still be below the record.
    if (first === undefined || (found.offset < 0 && body.isolationLevel === 1)) return;
    const at = log.from(found.offset)[0]?.batch;
    const isEarlier = found.offset >= 0 && found.offset < first.offset && found.timestamp >= timestamp;
    checked('T3');
    if (found.offset !== first.offset && !(isEarlier && (found.offset < log.start || at?.header.control === true)))
      violated(
        'T3',
        `node ${node} found the time ${timestamp} at ${log.ledger.name}@${found.offset}, not at ${first.offset}`,
      );
    if (target.isRemote) this.#stage.markers.reach('tier-searched');
  }
}

/** Filters the batches as a Kafka consumer does, and returns how many it drops. `aborted` is null for `read_uncommitted`. */
function judgeBatches(
  what: string,
  expected: readonly RecordedBatch[],
  bytes: Buffer,
  aborted: Aborted | null,
): number {
  let waiting = aborted ?? [];
  const aborting = new Set<number>();
  let dropped = 0;
  for (const [index, { at, header }] of [...chunkBatches(bytes)].slice(0, expected.length).entries()) {
    const { batch, outcome } = expected[index] as RecordedBatch;
    if (!bytes.subarray(at, at + batch.bytes.length).equals(batch.bytes))
      violated('T3', `${what} and got a batch at ${header.baseOffset} that is not the one recorded at ${batch.base}`);
    for (const { producerId, firstOffset } of waiting) if (firstOffset < batch.end) aborting.add(producerId);
    waiting = waiting.filter(({ firstOffset }) => firstOffset >= batch.end);
    if (markerType(batch) === 'abort') aborting.delete(header.producerId);
    if (aborted === null || outcome === null) continue;
    if (aborting.has(header.producerId) !== (outcome === 'abort'))
      violated('T3', `${what} and was not told of the ${outcome} of the transaction at ${batch.base}`);
    if (outcome === 'abort') dropped += 1;
  }
  return dropped;
}
