/** Damage in the metadata log and its snapshots, on all nodes. Together they keep a good copy of each offset, in a batch or a snapshot. */
import { BATCH_HEADER_SIZE } from '../../storage/batch/index.ts';
import { decodeSnapshot } from '../../storage/data/snapshot-files.ts';
import { scanSegmentBytes } from '../../storage/segment/batch-scan.ts';
import { checked } from '../activity.ts';
import { LOGS } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { duration, pick, shuffled } from '../nemesis/harm.ts';
import type { FaultContext } from '../nemesis/index.ts';
import type { Deed } from '../schedule/index.ts';
import type { SimDisk } from '../sim/index.ts';
import { violated } from '../workload/index.ts';

const DIRECTORY = `${LOGS}/@metadata`;
const SECTOR = 512;
const PAGE = 4096;
const MAGIC_AT = 16;
/** A batch's offset and length. */
const PREFIX_BYTES = 12;

interface Place {
  /** A file, or the directory. */
  readonly path: string;
  readonly from: number;
  readonly to: number;
}

/** A batch, or with `term` null a snapshot. */
interface Copy extends Place {
  readonly node: number;
  readonly base: number;
  readonly end: number;
  readonly term: number | null;
  /** It is synced, and not below its log's start. */
  readonly counts: boolean;
}

/** The end of each disk's newest snapshot, even if that has been deleted. */
const logStarts = new WeakMap<SimDisk, number>();

function copiesOn(cluster: SimCluster, node: number): readonly Copy[] {
  const { disk } = cluster.machine(node);
  const paths = disk.paths().filter((path) => path.startsWith(`${DIRECTORY}/`) && /\.(log|snapshot)$/.test(path));
  const ends = paths.map((path) => Number(/(\d+)-\d+\.snapshot$/.exec(path)?.[1] ?? 0));
  const logStart = Math.max(logStarts.get(disk) ?? 0, ...ends);
  logStarts.set(disk, logStart);
  const synced = new Map(paths.length === 0 ? [] : disk.durableFiles(DIRECTORY));
  return paths.flatMap((path) => {
    const bytes = Buffer.from(disk.cachedBytes(path) ?? []);
    const durable = synced.get(path.slice(DIRECTORY.length + 1))?.view();
    return (path.endsWith('.log') ? batchesIn(bytes) : snapshotIn(bytes))
      .filter(({ from, to }) => !disk.isUnreadable(path, from, to - from))
      .map((copy) => {
        const isSynced = durable?.subarray(copy.from, copy.to).equals(bytes.subarray(copy.from, copy.to)) === true;
        return { ...copy, node, path, counts: isSynced && (copy.term === null ? copy.end : copy.base) >= logStart };
      });
  });
}

type Found = readonly Omit<Copy, 'node' | 'path' | 'counts'>[];

function snapshotIn(bytes: Buffer): Found {
  const meta = decodeSnapshot(bytes);
  return typeof meta === 'string' ? [] : [{ base: 0, end: meta.last.end, term: null, from: 0, to: bytes.length }];
}

function batchesIn(bytes: Buffer): Found {
  const found: Found[number][] = [];
  for (let from = 0; from + BATCH_HEADER_SIZE <= bytes.length;) {
    const to = from + PREFIX_BYTES + bytes.readUInt32BE(from + 8);
    const isPlausible = bytes[from + MAGIC_AT] === 2 && to <= bytes.length;
    const header = isPlausible ? scanSegmentBytes(bytes.subarray(from, to)).batches[0]?.header : undefined;
    if (header !== undefined) found.push({ base: header.base, end: header.end, term: header.term, from, to });
    from = header === undefined ? from + 1 : to;
  }
  return found;
}

/** No CRC covers a batch's offset and term, so it looks intact after a flip there. These are the flipped bytes and their new values. */
const flips = new WeakMap<SimDisk, readonly { readonly path: string; readonly at: number; readonly value: number }[]>();

function isFlipped(disk: SimDisk, copy: Copy): boolean {
  return (flips.get(disk) ?? []).some(
    ({ path, at, value }) =>
      path === copy.path && at >= copy.from && at < copy.to && disk.cachedBytes(path)?.[at] === value,
  );
}

function mayDamage(all: readonly Copy[], node: number, { path, from, to }: Place): boolean {
  const isHit = (copy: Copy): boolean =>
    copy.node === node && copy.path.startsWith(path) && copy.from < to && from < copy.to;
  const left = all.filter((copy) => copy.counts && !isHit(copy));
  const snapshotEnd = Math.max(0, ...left.filter(({ term }) => term === null).map(({ end }) => end));
  let reach = snapshotEnd;
  for (const { base, end } of left.toSorted((one, other) => one.base - other.base)) if (base === reach) reach = end;
  return all
    .filter((copy) => isHit(copy) && copy.end > snapshotEnd)
    .every(({ base, end, term }) =>
      term === null ? end <= reach : left.some((copy) => copy.base === base && copy.term === term),
    );
}

function drawDamage({ cluster, random }: FaultContext, copy: Copy): (Place & { readonly deed: Deed }) | null {
  const { node, path } = copy;
  const { disk, running } = cluster.machine(node);
  const at = copy.from + random.below(random.below(3) === 0 ? MAGIC_AT + 1 : copy.to - copy.from);
  const [sector, page] = [at - (at % SECTOR), at - (at % PAGE)];
  const length = Math.min(SECTOR, (disk.cachedBytes(path)?.length ?? 0) - sector);
  const file = { node, path, inUse: true };
  const flip = {
    path,
    from: at,
    to: at + 1,
    deed: { kind: 'flip-bit', ...file, bit: 8 * at + random.below(8) },
  } as const;
  const inPlace = [
    flip,
    flip,
    { path, from: sector, to: sector + length, deed: { kind: 'zero-bytes', ...file, from: sector, length } },
    { path, from: page, to: page + PAGE, deed: { kind: 'bad-sector', node, path, from: page, length: PAGE } },
  ] as const;
  const atRest = [
    { path, from: at, to: Infinity, deed: { kind: 'cut-file', node, path, size: at } },
    { path, from: 0, to: Infinity, deed: { kind: 'delete-file', node, path } },
    { path: DIRECTORY, from: 0, to: Infinity, deed: { kind: 'delete-tree', node, path: DIRECTORY } },
  ] as const;
  return pick(random, [...inPlace, ...(running ? [] : atRest)]);
}

function damageAll(context: FaultContext): void {
  const { cluster, random, act } = context;
  for (const node of shuffled(context, cluster.numbers())) {
    const all = cluster
      .numbers()
      .flatMap((each) => copiesOn(cluster, each).filter((copy) => !isFlipped(cluster.machine(each).disk, copy)));
    const own = all.filter((copy) => copy.node === node);
    const snapshots = own.filter(({ term }) => term === null);
    const copy =
      pick(random, pick(random, [own, own.filter(({ counts }) => counts), snapshots]) ?? []) ?? pick(random, own);
    const damage = copy && drawDamage(context, copy);
    if (damage === null || !mayDamage(all, node, damage) || !act(damage.deed) || damage.deed.kind !== 'flip-bit')
      continue;
    const { disk } = cluster.machine(node);
    const { path, from: at } = damage;
    flips.set(disk, [...(flips.get(disk) ?? []), { path, at, value: disk.cachedBytes(path)?.[at] ?? 0 }]);
  }
}

/** Some nodes, or all, find the damage when they start. */
function damageAtRest(context: FaultContext): void {
  const { cluster, random, act, restart } = context;
  const count = random.below(2) === 0 ? 1 + random.below(2) : undefined;
  for (const node of shuffled(context, cluster.numbers()).slice(0, count))
    if (act({ kind: 'kill', node })) restart(node, duration(random, 20, 1000));
  damageAll(context);
}

export const METADATA_DAMAGE = { 'metadata-rot': damageAll, 'metadata-at-rest': damageAtRest } as const;

/** D13 for the metadata log. */
export async function metadataBecomesWhole(cluster: SimCluster, milliseconds: number): Promise<void> {
  const damaged = (): number | undefined =>
    cluster.numbers().find((node) => cluster.node(node)?.node.metadata?.replica.log.integrity.holes.length !== 0);
  await cluster.world.run(() => damaged() === undefined, { milliseconds });
  checked('D13');
  const end = cluster.ends.find(({ reason }) => reason.includes('intact copy'));
  if (end !== undefined) violated('D13', `node ${end.node} gave up although a good copy existed: ${end.reason}`);
  if (damaged() !== undefined)
    violated('D13', `${milliseconds} ms after faults ended, node ${damaged()} has no whole metadata log`);
}
