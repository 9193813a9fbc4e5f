/**
 * Finds the histories of a partition in the store, and chooses one (docs/internals/tiered-storage.md#forks). There are several
 * after a rollback of the data directories, or if a copy of the cluster has uploaded.
 */
import { isTermJump } from '../../cluster/metadata/index.ts';
import { chunkKey, indexKeys, relationOf, uploadTime } from '../../tier/format/index.ts';
import type { History, PartitionObjects, Relation, TierPlace } from '../../tier/format/index.ts';
import { BackupError } from '../backup-error.ts';
import { rankedIndexes, readLog } from './chain.ts';
import type { ChainOptions, NewestIndex, TierLog } from './chain.ts';
import { isLinked, orDamage, readChunk, readIndex } from './objects.ts';
import type { TierSource } from './objects.ts';
import type { IndexSummary, TierSurvey } from './survey.ts';

/** One side of a fork. */
export interface ForkSide {
  /** Names it in `--history`, also after further uploads. */
  readonly id: string;
  readonly log: TierLog;
  readonly newest: NewestIndex;
  /** The indexes that only this side has. */
  readonly indexes: readonly IndexSummary[];
}

/** In each fork, the side with the last upload. */
export const LATEST = 'latest';
const ID_LENGTH = 12;

interface Found {
  readonly log: TierLog;
  readonly digests: ReadonlySet<string>;
  /** Its indexes, and its attempts that were never recorded. */
  readonly members: IndexSummary[];
}

export type Histories =
  | { readonly kind: 'one'; readonly log: TierLog }
  /** The last upload first. */
  | { readonly kind: 'fork'; readonly sides: readonly ForkSide[] };

export async function readHistories(survey: TierSurvey, partition: number, options: ChainOptions): Promise<Histories> {
  const read = async (more: Partial<ChainOptions>): Promise<Found> => {
    const log = await readLog(survey, partition, { ...options, ...more });
    return { log, digests: new Set(log.chunks.map(({ digest }) => digest)), members: [] };
  };
  const first = await read({});
  const found = [first];
  const indexes = rankedIndexes(survey.partition(partition), options);
  const judge = new Judge(survey, partition, indexes, options);
  for (const index of first.log.newest === null ? [] : indexes) {
    const [side, relation] = await judge.place(index, found);
    if (relation === 'within') continue;
    // A deposed leader's last upload does not know of its successor's deletions.
    const isLate = relation === 'extends' && index.from <= (side?.log.newest?.from ?? 0);
    const noticedStart = Math.max(options.noticedStart, isLate ? (side?.log.newest?.logStart ?? 0) : 0);
    const other = await read({ head: index, noticedStart });
    other.members.push(index, ...(side?.members ?? []));
    found[side === undefined ? found.length : found.indexOf(side)] = other;
  }
  const [only = first, ...others] = found;
  if (others.length === 0) return { kind: 'one', log: only.log };
  const sides = found.flatMap((side) => sideOf(side, found));
  return { kind: 'fork', sides: sides.sort((a, b) => b.newest.uploadedMs - a.newest.uploadedMs) };
}

function sideOf(side: Found, all: readonly Found[]): readonly ForkSide[] {
  const { log, members } = side;
  const isShared = ({ lastChunk }: IndexSummary): boolean =>
    all.some((each) => each !== side && each.digests.has(lastChunk));
  if (log.newest === null) return [];
  const indexes = members.filter((each) => !isShared(each));
  return [{ id: log.newest.digest.slice(0, ID_LENGTH), log, newest: log.newest, indexes }];
}

class Judge {
  readonly #survey: TierSurvey;
  readonly #place: TierPlace;
  readonly #objects: PartitionObjects;
  readonly #indexes: readonly IndexSummary[];
  readonly #noticedStart: number;
  readonly #undeleted = new Map<Found, Promise<TierLog>>();

  constructor(survey: TierSurvey, partition: number, indexes: readonly IndexSummary[], options: ChainOptions) {
    this.#survey = survey;
    this.#place = { tierId: survey.tierId, partition };
    this.#objects = objectsOf(survey.source, this.#place);
    this.#indexes = indexes;
    this.#noticedStart = options.undelete === true ? 0 : options.noticedStart;
  }

  /** The side that the index lies within or extends. It outranks none of them. */
  async place(index: IndexSummary, sides: readonly Found[]): Promise<readonly [Found | undefined, Relation]> {
    const known = sides.find(({ digests }) => digests.has(index.lastChunk));
    for (const side of known === undefined ? sides : [known]) {
      const relation = side === known ? 'within' : await this.#relate(index, side);
      if (relation === 'within' && (index.end > side.log.start || (await this.#isDeletedFrom(side, index))))
        side.members.push(index);
      if (relation !== 'forks') return [side, relation];
    }
    return [undefined, 'forks'];
  }

  async #relate(index: IndexSummary, side: Found): Promise<Relation> {
    const { log } = side;
    if (index.end <= this.#noticedStart && index.uploadedMs <= (log.newest?.uploadedMs ?? 0)) return 'within';
    if (index.end <= log.start) return (await this.#forksBelow(side, index)) ? 'forks' : 'within';
    const upload = await this.#objects.index({ end: index.end, digest: index.digest });
    if (upload === null) return 'within';
    const whole = log.chunks.length === 0 ? await this.#withDeleted(side) : log;
    const own = historyOf(this.#survey.source, whole.end === log.end ? whole : log);
    const relation = await relationOf(this.#objects, own, upload, lossTermOf(side, index));
    const isUnusable =
      relation === 'extends' && index.from <= log.end && !(await this.#survey.isComplete(this.#place, index));
    return isUnusable ? 'within' : relation;
  }

  /** Below its log start, a side has only the records that await deletion. */
  #withDeleted(side: Found): Promise<TierLog> {
    const head = this.#indexes.find(({ digest }) => digest === side.log.newest?.digest);
    if (head === undefined) return Promise.resolve(side.log);
    const options = { noticedStart: 0, undelete: true, takesDisputed: true, head };
    return this.#undeleted.getOrInsertComputed(side, () => readLog(this.#survey, this.#place.partition, options));
  }

  /** The other side of a fork may still have these offsets. */
  async #isDeletedFrom(side: Found, { end, lastChunk }: IndexSummary): Promise<boolean> {
    return (
      end > this.#noticedStart && (await this.#withDeleted(side)).chunks.some(({ digest }) => digest === lastChunk)
    );
  }

  /** Where the side has no records left, only the times can tell. */
  async #forksBelow(side: Found, index: IndexSummary): Promise<boolean> {
    const whole = await this.#withDeleted(side);
    // Below a missing link, the chunks may be those of the other side.
    const linked = whole.chunks.slice(whole.chunks.findLastIndex((chunk) => !isLinked(chunk)) + 1);
    const chunk = linked.find(({ end }) => end >= index.end);
    if (chunk?.digest === index.lastChunk) return false;
    if (chunk === undefined || chunk.start >= index.end) return index.uploadedMs > (side.log.newest?.uploadedMs ?? 0);
    const upload = await this.#objects.index({ end: index.end, digest: index.digest });
    const own = historyOf(this.#survey.source, whole);
    return upload !== null && (await relationOf(this.#objects, own, upload, lossTermOf(side, index))) === 'forks';
  }
}

/** Only after an unclean election can a deposed leader still upload. A rescue begins when all nodes have stopped. */
function lossTermOf({ log: { newest }, members }: Found, index: IndexSummary): number {
  const successor = members.findLast(({ uploaderTerm }) => uploaderTerm > index.uploaderTerm);
  if (newest === null || successor === undefined) return 0;
  const isLate = index.uploadedMs > successor.uploadedMs;
  if (isLate && isTermJump(index.uploaderTerm, successor.uploaderTerm)) return 0;
  // Nor does a deposed leader commit records that are newer than its successor's upload.
  if (isLate && index.lastTimestamp > successor.uploadedMs) return 0;
  // An index below feature level 10 does not say. A needless choice is better than a wrong restore.
  return newest.lossTerm ?? 0;
}

const orNull = async <T>(read: Promise<T>): Promise<T | null> => {
  const result = await orDamage(read);
  return result instanceof BackupError ? null : result;
};

function objectsOf(source: TierSource, place: TierPlace): PartitionObjects {
  return {
    index: (name) => orNull(readIndex(source, place, name)),
    chunk: (chunk) => orNull(readChunk(source, { ...chunk, place, key: chunkKey(place, chunk), logStart: 0 })),
  };
}

function historyOf(source: TierSource, { start, end, terms, chunks }: TierLog): History {
  return {
    start,
    end,
    terms,
    async batchesAt(offset) {
      const chunk = chunks.find((each) => each.end > offset);
      return chunk === undefined ? null : orNull(readChunk(source, chunk));
    },
  };
}

/** An id wins over `latest`. Undefined if the choices name no side. */
export function chosenSide(sides: readonly ForkSide[], choices: readonly string[]): ForkSide | undefined {
  const [named, other] = sides.filter((side) => choices.some((id) => isNamed(side, id)));
  if (other === undefined) return named ?? (choices.includes(LATEST) ? sides[0] : undefined);
  throw new BackupError(
    'refused',
    `--history names two histories of partition ${other.log.index}`,
    'choose one of them',
  );
}

const isNamed = ({ id, indexes }: ForkSide, choice: string): boolean =>
  choice === id || indexes.some(({ digest }) => digest.slice(0, ID_LENGTH) === choice);

export function refuseUnusedChoices(choices: readonly string[], sides: readonly ForkSide[]): void {
  const unused = choices.find((id) => id !== LATEST && !sides.some((side) => isNamed(side, id)));
  if (unused !== undefined)
    throw new BackupError('refused', `no fork has a history ${unused}`, 'copy an id from `flotilla tier verify`');
}

export function describeFork(where: string, sides: readonly ForkSide[]): string {
  const texts = sides.map(
    ({ id, log, newest }) =>
      `${id} (offsets ${log.start} to ${log.end - 1}, ` +
      `last upload ${uploadTime(newest)} in term ${newest.uploaderTerm})`,
  );
  return `${where} has ${sides.length} histories: ${texts.join(' and ')}`;
}

/** The keys of the objects that only this side needs. */
export function keysOf(side: ForkSide, sides: readonly ForkSide[], place: TierPlace): readonly string[] {
  const shared = new Set(sides.flatMap((each) => (each === side ? [] : each.log.chunks.map(({ key }) => key))));
  // Below its start, another side may share objects with this one.
  const from = Math.max(...sides.map((each) => (each === side ? 0 : each.log.start)));
  const chunks = side.log.chunks.filter(({ key, end }) => key !== '' && end > from && !shared.has(key));
  const indexes = side.indexes.filter(({ end }) => end > from);
  return [...indexes.flatMap((index) => indexKeys(place, index)), ...chunks.map(({ key }) => key)];
}
