/**
 * Lowers the commits that would hide records after a log has become shorter. See docs/internals/coordinators.md.
 *
 * A commit stores the last loss term of its partition (`loss-terms.ts`). One that names another is outdated: it is from before a loss.
 * The leader's log tells where the first term after the commit began, however far the log has grown since. The commit is written
 * again with the last loss term, and with that offset if it is lower. It is therefore lowered once, and a later commit never.
 */
import { millis } from '../../../../raft/index.ts';
import type { NodeId } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../../storage/index.ts';
import { lastLossTerm } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { WireCodec } from '../../../kafka-wire/index.ts';
import type { LogSink } from '../../../platform/ports/index.ts';
import { inBatches, recordBytes } from '../../log/index.ts';
import type { PartitionWriter } from '../../log/index.ts';
import type { CoordinatorImage, NamedOffset, RecordName } from '../coordinator-image.ts';
import { offsetRecord } from '../coordinator-record.ts';
import { RESET_MARK, ROCKETMQ_MARK } from './offset-expiry.ts';

const RETRY = millis(500);

export interface TermStartQuery {
  readonly topicId: string;
  readonly index: number;
  readonly term: number;
  /** Only a leader of this term or a later one may respond. */
  readonly leaderTerm: number;
}

/** For each query, the offset at which the records of that term and of later ones begin. Missing or null: not known now. */
export type AskTermStarts = (leader: NodeId, queries: readonly TermStartQuery[]) => Promise<readonly (number | null)[]>;

export interface LoweringSources {
  readonly image: () => MetadataImage;
  readonly askTermStarts: AskTermStarts;
}

interface Loss {
  readonly key: string;
  readonly query: TermStartQuery;
  readonly leader: NodeId | null;
}

/** What it needs of its coordinator partition. */
interface Owner {
  readonly image: CoordinatorImage;
  readonly writer: PartitionWriter<RecordName>;
  readonly options: {
    readonly clock: Clock;
    readonly codec: WireCodec;
    readonly sink: LogSink;
    readonly settings: { readonly rewriteBatchBytes: number };
  };
  unavailable(): number;
}

export class OffsetLowering {
  readonly #owner: Owner;
  readonly #sources: LoweringSources;
  /** The groups with outdated commits. Null: they must be searched for. */
  #groups: Set<string> | null = null;
  /** The leaders' responses, by `Loss.key`. */
  readonly #starts = new Map<string, number>();
  #asking: Promise<void> | null = null;
  #timer: Timer | null = null;

  constructor(owner: Owner, sources: LoweringSources) {
    this.#owner = owner;
    this.#sources = sources;
  }

  /** The log has been read. */
  start(): void {
    if (this.#outdatedGroups().size > 0) this.#runLater();
  }

  /** A partition has a new loss term. */
  search(): void {
    this.#groups = null;
    this.#runLater();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Whether `current` can tell the group's commits now. Those of leaderless partitions do not count, and are told as they are. */
  isKnown(group: string): boolean {
    return !this.#outdatedGroups().has(group) || this.#unknownLosses([group]).length === 0;
  }

  /** Asks the leaders, and rewrites the commits that their responses settle. Concurrent callers share one round. */
  run(): Promise<void> {
    this.#asking ??= this.#ask().then(() => {
      this.#asking = null;
      if (this.#owner.unavailable() === 0) this.#rewrite();
    });
    return this.#asking;
  }

  /** The commit as it will be written. A transaction or a refused write can delay that. */
  current(stored: NamedOffset): NamedOffset {
    const loss = this.#starts.size === 0 ? null : this.#lossOf(stored);
    const start = loss === null ? undefined : this.#starts.get(loss.key);
    if (loss === null || start === undefined) return stored;
    const lossTerm = loss.query.leaderTerm;
    if (stored.offset <= start) return { ...stored, lossTerm };
    // As a reset, it also moves running RocketMQ consumers. The client's epoch is that of a record that is gone.
    const metadata = stored.metadata === ROCKETMQ_MARK ? RESET_MARK : stored.metadata;
    return { ...stored, lossTerm, offset: start, leaderTerm: null, metadata };
  }

  #lossOf({ topic: name, topicId, partition: index, lossTerm = 0 }: NamedOffset): Loss | null {
    const topic = this.#sources.image().topicsByName.get(name);
    const partition = topic?.partitions[index];
    const last = lastLossTerm(partition);
    if (partition === undefined || last === undefined || last === lossTerm) return null;
    if ((topicId ?? partition.topicId) !== partition.topicId) return null;
    // A commit can name a term that a recovery has taken out of the metadata.
    const term = partition.lossTerms?.find((each) => each > lossTerm) ?? last;
    const query = { topicId: partition.topicId, index, term, leaderTerm: last };
    return { key: `${query.topicId}/${index}/${term}/${last}`, query, leader: partition.leader };
  }

  /** Also those of open transactions, which are outdated once they count. */
  #lossesOf(group: string): readonly Loss[] {
    const { image } = this.#owner;
    const pending = image.pending.allOf(group).map(({ value, topic, partition }) => ({ ...value, topic, partition }));
    return [...image.offsets(group), ...pending].flatMap((stored) => this.#lossOf(stored) ?? []);
  }

  #unknownLosses(groups: Iterable<string>): readonly Loss[] {
    const losses = [...groups].flatMap((group) => this.#lossesOf(group));
    return losses.filter(({ key, leader }) => leader !== null && !this.#starts.has(key));
  }

  #outdatedGroups(): Set<string> {
    this.#groups ??= new Set(this.#owner.image.groupIds().filter((group) => this.#lossesOf(group).length > 0));
    return this.#groups;
  }

  async #ask(): Promise<void> {
    const losses = [...new Map(this.#unknownLosses(this.#outdatedGroups()).map((loss) => [loss.key, loss])).values()];
    const ask = async (leader: NodeId): Promise<void> => {
      const led = losses.filter((loss) => loss.leader === leader);
      const starts = await this.#sources.askTermStarts(
        leader,
        led.map(({ query }) => query),
      );
      for (const [at, { key }] of led.entries()) {
        const start = starts[at] ?? null;
        if (start !== null) this.#starts.set(key, start);
      }
    };
    await Promise.all([...new Set(losses.flatMap(({ leader }) => leader ?? []))].map(ask));
  }

  #rewrite(): void {
    const groups = this.#outdatedGroups();
    for (const group of groups) {
      if (!this.#rewriteGroup(group)) break;
      if (this.#lossesOf(group).length === 0) groups.delete(group);
    }
    if (groups.size > 0) this.#runLater();
    else this.#starts.clear();
  }

  /** False if the log has refused a write. */
  #rewriteGroup(group: string): boolean {
    const { image, writer, options } = this.#owner;
    const changes = image.offsets(group).flatMap((stored) => {
      const value = this.current(stored);
      // Written behind a transaction's commit, it would count as the newer one.
      if (value === stored || image.pending.has(group, stored.topic, stored.partition)) return [];
      return { stored, value, record: offsetRecord(options.codec, group, stored.topic, stored.partition, value) };
    });
    for (const batch of inBatches(changes, ({ record }) => recordBytes(record), options.settings.rewriteBatchBytes)) {
      if (
        writer.append(
          batch.map(({ record }) => record),
          () => undefined,
        ) !== 0
      )
        return false;
      for (const {
        stored: { topic, partition, offset: from },
        value,
      } of batch)
        if (value.offset < from)
          options.sink.log('warn', 'committed offset lowered, because the log became shorter', {
            group,
            topic,
            partition,
            from,
            to: value.offset,
          });
    }
    return true;
  }

  #runLater(): void {
    this.#timer ??= this.#owner.options.clock.setTimer(RETRY, () => {
      this.#timer = null;
      if (this.#owner.unavailable() === 0) void this.run();
    });
  }
}
