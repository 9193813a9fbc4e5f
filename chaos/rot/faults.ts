/** The faults of the `rot` profile. Each kind of damage hits every replica of a partition, as far as `copy-budget.ts` allows. */
import { BATCH_HEADER_SIZE, readBatchHeader } from '../../storage/batch/index.ts';
import { DiskLog } from '../../storage/log/disk-log.ts';
import { CLEANED_SUFFIX } from '../../storage/segment/segment-name.ts';
import { copiesInFile, copiesInLog, copiesOnDisk, LOGS, segmentsOf } from '../checkers/index.ts';
import type { PartitionLedger, StoredCopy } from '../checkers/index.ts';
import { duration, pick, running, shuffled } from '../nemesis/harm.ts';
import { FAULTS } from '../nemesis/index.ts';
import type { FaultContext } from '../nemesis/index.ts';
import type { Deed } from '../schedule/index.ts';
import { SILENT_DAMAGE_KINDS } from '../sim/index.ts';
import type { ByteRange, CopyBudget } from './copy-budget.ts';
import { GAP_TOPICS } from './gaps.ts';
import { METADATA_DAMAGE } from './metadata-faults.ts';
import { movesWithinGap, passesForOwn, shiftsBatch } from './undetectable.ts';

interface RotContext extends FaultContext {
  readonly budget: CopyBudget;
}

interface Damage extends ByteRange {
  readonly deed: Deed;
  /** Further damage in the file could make this one undetectable. */
  readonly isLastInFile?: boolean;
}

/** Draws damage that hits this copy, and perhaps its neighbours. */
type DrawDamage = (context: RotContext, node: number, copy: StoredCopy, partition: PartitionLedger) => Damage | null;
type HarmReplica = (context: RotContext, node: number, partition: PartitionLedger) => void;
type RotFault = (context: RotContext) => void;

const SECTOR = 512;
const PAGE = 4096;
/** Offset, length, term and magic, which a batch's CRC does not cover. */
const UNCOVERED_BYTES = 17;
const PARTITIONS_PER_FAULT = 3;
const DRAWS_PER_REPLICA = 2;

function sizeOf({ cluster }: RotContext, node: number, path: string): number {
  return cluster.machine(node).disk.cachedBytes(path)?.length ?? 0;
}

function blockOf(context: RotContext, node: number, { path, from }: StoredCopy, bytes: number): ByteRange {
  const start = from - (from % bytes);
  return { path, from: start, to: Math.min(start + bytes, sizeOf(context, node, path)) };
}

function flip(node: number, { path, from, to }: ByteRange, bitOfBatch: number): Damage {
  return { path, from, to, deed: { kind: 'flip-bit', node, path, bit: 8 * from + bitOfBatch, inUse: true } };
}

const headerBit: DrawDamage = ({ cluster, random, budget }, node, copy, partition) => {
  const bit = random.below(8 * (random.below(2) === 0 ? UNCOVERED_BYTES : BATCH_HEADER_SIZE));
  if (budget.isCheckpointed(node, partition, copy)) return flip(node, copy, bit);
  if (movesWithinGap(cluster.machine(node).disk, partition, copy, bit)) return null;
  return { ...flip(node, copy, bit), isLastInFile: shiftsBatch(partition, bit) };
};

const bodyBit: DrawDamage = ({ random }, node, copy) => {
  const bits = 8 * (copy.to - copy.from - BATCH_HEADER_SIZE);
  return bits === 0 ? null : flip(node, copy, 8 * BATCH_HEADER_SIZE + random.below(bits));
};

const zeroedBlock: DrawDamage = (context, node, copy) => {
  const { path, from, to } = blockOf(context, node, copy, context.random.below(3) === 0 ? PAGE : SECTOR);
  return { path, from, to, deed: { kind: 'zero-bytes', node, path, from, length: to - from, inUse: true } };
};

const misplacedBlock: DrawDamage = (context, node, copy, partition) => {
  const { cluster, random, budget } = context;
  const { path, from, to } = blockOf(context, node, copy, random.below(3) === 0 ? PAGE : SECTOR);
  const { disk } = cluster.machine(node);
  const files = budget.targets().flatMap((each) => segmentsOf(disk, each));
  const source = pick(random, files)?.path ?? path;
  const length = to - from;
  const sectors = Math.floor((sizeOf(context, node, source) - length) / SECTOR);
  if (source === path || sectors < 0) return null;
  // At the same position, a similar log often has batches with fitting offsets.
  const drawn = SECTOR * random.below(sectors + 1);
  const sourceFrom = from <= SECTOR * sectors && random.below(2) === 0 ? from : drawn;
  // That would bring back a batch whose every copy was destroyed, as a stray in another segment of its log.
  if (source.includes(partition.directory) && disk.isUnreadable(source, sourceFrom, length)) return null;
  const block = disk.cachedBytes(source)?.subarray(sourceFrom, sourceFrom + length) ?? new Uint8Array(0);
  const range = { path, from, to };
  if (!budget.isCheckpointed(node, partition, range) && passesForOwn(disk, partition, range, block)) return null;
  return { path, from, to, deed: { kind: 'copy-bytes', node, path, from, length, source, sourceFrom, inUse: true } };
};

const unreadableBlock: DrawDamage = (context, node, copy) => {
  const { path, from, to } = blockOf(context, node, copy, PAGE);
  return { path, from, to, deed: { kind: 'bad-sector', node, path, from, length: PAGE } };
};

const missingFile: DrawDamage = (context, node, { path }) => ({
  path,
  from: 0,
  to: sizeOf(context, node, path),
  deed: { kind: 'delete-file', node, path },
});

const shortFile: DrawDamage = (context, node, { path, from, to }) => {
  const size = from + context.random.below(2) * context.random.below(to - from);
  return { path, from: size, to: sizeOf(context, node, path), deed: { kind: 'cut-file', node, path, size } };
};

const listOf = (path: string): string => path.replace(/log$/, 'batches');

/** The CRC of the last batch, if this is a closed and checkpointed segment without damage, and has a list file. */
function lastCrcOfIntact(context: RotContext, node: number, partition: PartitionLedger, path: string): number | null {
  const { disk } = context.cluster.machine(node);
  const range = { path, from: 0, to: sizeOf(context, node, path) };
  const isClosed = segmentsOf(disk, partition).at(-1)?.path !== path;
  if (!isClosed || context.budget.isSpared(node, path) || sizeOf(context, node, listOf(path)) === 0) return null;
  const copies = copiesInLog(disk, partition).filter((copy) => copy.path === path);
  const isWhole = copies.every(({ from }, at) => from === (copies[at - 1]?.to ?? 0));
  const [last, bytes] = [copies.at(-1), disk.cachedBytes(path)];
  if (!isWhole || last?.to !== range.to || bytes === null) return null;
  if (!context.budget.isCheckpointed(node, partition, range)) return null;
  return readBatchHeader(Buffer.from(bytes.subarray(last.from))).crc;
}

/** An intact segment of another log that can be told from the intact one at `path`. */
function foreignSegment(context: RotContext, node: number, partition: PartitionLedger, path: string): string | null {
  const own = lastCrcOfIntact(context, node, partition, path);
  if (own === null) return null;
  const { disk } = context.cluster.machine(node);
  const others = context.budget.targets().filter((other) => other !== partition);
  const all = others.flatMap((other) => segmentsOf(disk, other).map((segment) => ({ other, source: segment.path })));
  // Under the same name, its offsets fit.
  const namesakes = all.filter(({ source }) => source.endsWith(path.slice(path.lastIndexOf('/'))));
  const found = [...shuffled(context, namesakes), ...shuffled(context, all)].find(
    ({ other, source }) => (lastCrcOfIntact(context, node, other, source) ?? own) !== own,
  );
  return found?.source ?? null;
}

/** Another log's segment, together with its list. It may be damaged too. */
function copiedPair(context: RotContext, node: number, partition: PartitionLedger): void {
  const { cluster, random, budget, act } = context;
  const { disk } = cluster.machine(node);
  const path = pick(random, segmentsOf(disk, partition))?.path;
  const source = path === undefined ? null : foreignSegment(context, node, partition, path);
  if (path === undefined || source === null) return;
  if (!budget.mayDamage(node, partition, { path, from: 0, to: sizeOf(context, node, path) })) return;
  const paths = [path, source, listOf(path), listOf(source)];
  const before = paths.map((each) => disk.find(each));
  bounce(context, node);
  // A removal or a rename that was in flight may have completed.
  if (paths.some((each, at) => disk.find(each) !== before[at])) return;
  act({ kind: 'copy-file', node, path: listOf(source), to: listOf(path) });
  if (!act({ kind: 'copy-file', node, path: source, to: path })) return;
  if (random.below(3) === 0)
    act({ kind: 'flip-bit', node, path, bit: random.below(8 * sizeOf(context, node, path)), inUse: true });
}

/** No batch is damaged, so the budget does not limit it: the segment may be damaged too, and hold a last good copy. */
function damagedList(context: RotContext, node: number, partition: PartitionLedger): void {
  const { random, act } = context;
  const path = pick(random, listsOf(context, node, partition));
  if (path === null) return;
  const size = sizeOf(context, node, path);
  const at = random.below(size);
  const from = at - (at % SECTOR);
  const deed = pick<Deed>(random, [
    { kind: 'flip-bit', node, path, bit: 8 * at + random.below(8), inUse: true },
    { kind: 'zero-bytes', node, path, from, length: Math.min(SECTOR, size - from), inUse: true },
    { kind: 'zero-bytes', node, path, from: 0, length: size, inUse: true },
    { kind: 'bad-sector', node, path, from, length: SECTOR },
    { kind: 'delete-file', node, path, inUse: true },
    { kind: 'cut-file', node, path, size: at, inUse: true },
  ]);
  if (deed !== null) act(deed);
}

/** Another segment's list, or a sector of it. */
function foreignList(context: RotContext, node: number, partition: PartitionLedger): void {
  const { random, budget, act } = context;
  const path = pick(random, listsOf(context, node, partition));
  const source = pick(
    random,
    budget.targets().flatMap((each) => listsOf(context, node, each)),
  );
  if (path === null || source === null || source === path) return;
  const most = random.below(2) === 0 ? SECTOR : Infinity;
  const length = Math.min(most, sizeOf(context, node, path), sizeOf(context, node, source));
  act({ kind: 'copy-bytes', node, path, from: 0, length, source, sourceFrom: 0, inUse: true });
}

function listsOf(context: RotContext, node: number, partition: PartitionLedger): readonly string[] {
  const paths = segmentsOf(context.cluster.machine(node).disk, partition).map(({ path }) => listOf(path));
  return paths.filter((path) => sizeOf(context, node, path) > 0);
}

function bounce({ act, restart, random }: RotContext, node: number): boolean {
  const isKilled = act({ kind: 'kill', node });
  if (isKilled) restart(node, duration(random, 20, 400));
  return isKilled;
}

function damageReplica(context: RotContext, node: number, partition: PartitionLedger, draw: DrawDamage): void {
  const { cluster, random, budget, act } = context;
  const { disk } = cluster.machine(node);
  const copy = pick(random, copiesInLog(disk, partition));
  const damage = copy && draw(context, node, copy, partition);
  if (damage === null || !budget.mayDamage(node, partition, damage)) return;
  const { deed, path } = damage;
  if ((deed.kind === 'delete-file' && deed.inUse !== true) || deed.kind === 'cut-file') {
    const before = disk.find(path);
    bounce(context, node);
    // A write or a rename that was in flight may have completed.
    if (disk.find(path) !== before || sizeOf(context, node, path) !== damage.to) return;
  }
  if (!act(deed)) return;
  if (damage.isLastInFile === true) budget.spare(node, path);
  if (deed.kind === 'copy-bytes') budget.noteMisplaced(node, damage);
}

function onAllReplicas(draw: DrawDamage, partitions = PARTITIONS_PER_FAULT): RotFault {
  return forAllReplicas((context, node, partition) => damageReplica(context, node, partition, draw), partitions);
}

function forAllReplicas(harm: HarmReplica, partitions: number): RotFault {
  return (context) => {
    const targets = context.budget.targets().filter(({ committed }) => committed.length > 0);
    for (const partition of shuffled(context, targets).slice(0, partitions))
      for (let round = 0; round < DRAWS_PER_REPLICA; round += 1)
        for (const node of shuffled(context, context.cluster.numbers())) harm(context, node, partition);
  };
}

/** Exceeds the budget, in a topic whose loss the operator will accept. */
function everyCopy(context: RotContext): void {
  const { cluster, random, budget, act } = context;
  const partition = pick(
    random,
    budget.targets().filter(({ id }) => id.topic in GAP_TOPICS),
  );
  if (partition === null) return;
  // A copy that survived on a leaving replica could become the last one after the move's check. So it must be in a segment already.
  const staying = budget.stayingReplicas(partition);
  let reachable = partition.committed;
  for (const node of cluster.numbers().filter((each) => !staying.includes(each))) {
    const { disk } = cluster.machine(node);
    if (disk.find(`${LOGS}/${partition.directory}`) === null) continue;
    const stored = new Set(copiesInLog(disk, partition).map((copy) => copy.batch));
    reachable = reachable.filter((each) => !each.nodes.has(node) || stored.has(each));
  }
  const batch = pick(random, reachable);
  const copies = cluster.numbers().flatMap((node) => {
    const { disk } = cluster.machine(node);
    // Also those that a misdirected write has put into another segment, and those of an unfinished rewrite.
    return segmentsOf(disk, partition)
      .flatMap(({ path }) => [path, `${path}${CLEANED_SUFFIX}`])
      .flatMap((path) => copiesInFile(disk, partition, path))
      .filter((copy) => copy.batch === batch)
      .map((copy) => ({ node, copy }));
  });
  if (!copies.every(({ node, copy }) => budget.isDetectable(node, partition, copy))) return;
  for (const { node, copy } of copies) {
    // A leaving replica could restore a header from its list.
    const damage = (random.below(2) === 0 && staying.includes(node) ? headerBit : bodyBit)(
      context,
      node,
      copy,
      partition,
    );
    if (damage !== null) act(damage.deed);
  }
  // A segment whose list was lost has left a copy in the quarantine.
  for (const node of cluster.numbers())
    for (const copy of copiesOnDisk(cluster.machine(node).disk, partition))
      if (copy.batch === batch && copy.path.includes('@quarantine')) act(flip(node, copy, 8 * UNCOVERED_BYTES).deed);
}

/** One node, or all. Errors of the environment destroy nothing, so the budget does not limit them. */
function oneOrAll(context: RotContext): readonly number[] {
  return shuffled(context, context.cluster.numbers()).slice(0, context.random.below(2) === 0 ? 1 : undefined);
}

/** EACCES for one segment, or for all files of a log. */
function wrongOwner(context: RotContext): void {
  const { cluster, random, budget, act, later } = context;
  const partition = pick(random, budget.ledger.partitions());
  if (partition === null) return;
  for (const node of oneOrAll(context)) {
    const segment = pick(random, segmentsOf(cluster.machine(node).disk, partition));
    if (segment === null) continue;
    const path = random.below(2) === 0 ? segment.path : `${LOGS}/${partition.directory}/`;
    for (const operation of ['open', 'readFile'] as const)
      act({ kind: 'fail', node, operation, path, error: 'denied', times: null });
    if (random.below(3) === 0) bounce(context, node);
    later(duration(random, 500, 4000), () => act({ kind: 'mend', node }));
  }
}

/** EROFS. */
function readOnly(context: RotContext): void {
  const { random, act, later } = context;
  for (const node of oneOrAll(context))
    if (act({ kind: 'read-only', node, on: true }))
      later(duration(random, 100, 2000), () => act({ kind: 'read-only', node, on: false }));
}

/** Fails a log, which is then rebuilt. It may hold the last good copy of a batch. */
function failedWrite({ cluster, random, budget, act }: RotContext): void {
  const node = pick(random, running(cluster));
  if (node === null || !cluster.isWhole() || !budget.maySpoil(node)) return;
  for (const { directory } of budget.targets())
    if (random.below(2) === 0) act({ kind: 'fail', node, operation: 'write', path: `${LOGS}/${directory}/` });
}

/** It is running, and has not begun to stop. */
function isServing({ cluster }: RotContext, node: number): boolean {
  const process = cluster.node(node);
  return process !== null && !cluster.stopping.has(process);
}

/** The stop must heal it, unless a scrub or a write comes first. */
function damagedStore(context: RotContext): void {
  const { random, act } = context;
  for (const node of oneOrAll(context).filter((each) => isServing(context, each))) {
    const store = { node, path: '/data/meta', inUse: true };
    const how = pick(random, [...SILENT_DAMAGE_KINDS, null, null]);
    if (how !== null) act({ kind: 'corrupt-store', ...store, how, where: random.fraction() });
    else act({ kind: random.below(2) === 0 ? 'damage-store' : 'delete-tree', ...store });
    act({ kind: 'stop', node });
  }
}

const unlinkedFile: DrawDamage = (context, node, { path }, { id }) => {
  const log = context.cluster.replica(node, id.topic, id.index)?.replica.log;
  const isOpen = isServing(context, node) && log instanceof DiskLog && log.set.ports.files.isOpen(path);
  const deed = { kind: 'delete-file', node, path, inUse: true } as const;
  return isOpen ? { path, from: 0, to: sizeOf(context, node, path), deed } : null;
};

export const BYTE_DAMAGE = {
  'header-bit': onAllReplicas(headerBit),
  'body-bit': onAllReplicas(bodyBit),
  'zeroed-block': onAllReplicas(zeroedBlock),
  'misplaced-block': onAllReplicas(misplacedBlock),
  'unreadable-block': onAllReplicas(unreadableBlock),
  'foreign-checksums': forAllReplicas(foreignList, 1),
  'damaged-list': forAllReplicas(damagedList, PARTITIONS_PER_FAULT),
} as const;

/** These interrupt the service, so a storm has few of them. */
export const DISRUPTIONS = {
  'missing-file': onAllReplicas(missingFile, 1),
  'short-file': onAllReplicas(shortFile, 1),
  'copied-pair': forAllReplicas(copiedPair, 1),
  'wrong-owner': wrongOwner,
  'read-only': readOnly,
  'failed-write': failedWrite,
  'no-handles': FAULTS['no-handles'],
  'full-disk': FAULTS['full-disk'],
  'kill-leader': FAULTS['kill-leader'],
  'kill-at-disk': FAULTS['kill-at-disk'],
  'kill-in-rename': FAULTS['kill-in-rename'],
  'power-at-disk': FAULTS['power-at-disk'],
  'power-loss-all': FAULTS['power-loss-all'],
  stop: FAULTS.stop,
  isolate: FAULTS.isolate,
} as const;

/** Only the running process can heal these, so a storm has them instead of crashes. */
export const LIVE_DAMAGE = { 'damaged-store': damagedStore, 'unlinked-file': onAllReplicas(unlinkedFile) } as const;

export const ROT_FAULTS = {
  ...BYTE_DAMAGE,
  ...DISRUPTIONS,
  ...LIVE_DAMAGE,
  ...METADATA_DAMAGE,
  'every-copy': everyCopy,
} as const;
export type RotFaultName = keyof typeof ROT_FAULTS;
export const ROT_FAULT_NAMES = Object.keys(ROT_FAULTS);
