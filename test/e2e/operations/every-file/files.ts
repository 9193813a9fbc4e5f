/** Finds the kinds of file in a data directory, and damages them in place, so that open handles see it too. */
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeSync, openSync, closeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Random } from '../../../../raft/index.ts';
import { scanSegmentBytes } from '../../../../storage/segment/batch-scan.ts';

export const DAMAGES = ['flipped', 'zeroed', 'cut', 'deleted'] as const;
export type Damage = (typeof DAMAGES)[number];

export const STATES = ['running', 'stopped', 'killed'] as const;
export const SCOPES = ['one', 'all'] as const;

export interface Row {
  readonly damage: Damage;
  readonly state: (typeof STATES)[number];
  readonly scope: (typeof SCOPES)[number];
}

const SECTOR_BYTES = 512;
const SEGMENT = 'logs/*/N.log';
/** LevelDB may abort a node that reads these, which then repairs nothing else from memory. */
const MAY_ABORT = /^queue-.*\.ldb$/;
/** LevelDB reads no data from these. */
const INERT = /\/(LOCK|LOG|LOG\.old|guard\/.*)$/;

export interface DamagedFile {
  readonly description: string;
  /** The batches of a segment that have changed, as they were. */
  readonly destroyed: string;
}

export function filesOf(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.isFile()).sort();
}

export function kindOf(file: string): string {
  return file.replace(/^logs\/[^@/]+\//, 'logs/*/').replace(/\d+/g, 'N');
}

export function mayNeedCommand(kind: string, { state, scope }: Row): boolean {
  if (kind === SEGMENT) return scope === 'all';
  if (kind.startsWith('journal/')) return state === 'killed';
  return state !== 'running' && /^meta\/(CURRENT|MANIFEST|N\.)|@metadata.*\.(log|snapshot)$/.test(kind);
}

/** Kinds in different directories share a run, unless a command could hide what the damage to one of them does. */
export function shareRuns(kinds: readonly string[], row: Row): string[][] {
  const clash = (a: string, b: string): boolean =>
    mayNeedCommand(a, row) ||
    mayNeedCommand(b, row) ||
    (row.state === 'running' && MAY_ABORT.test(a) !== MAY_ABORT.test(b)) ||
    (dirname(a) === dirname(b) && !INERT.test(a) && !INERT.test(b));
  const runs: string[][] = [];
  for (const kind of kinds) {
    const run = runs.find((others) => !others.some((other) => clash(kind, other)));
    if (run === undefined) runs.push([kind]);
    else run.push(kind);
  }
  return runs;
}

/** Journal files are preallocated. */
function usedBytes(bytes: Buffer): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

/** One file of the kind in each directory that has any. With the same `random`, replicas lose the same segment. */
export function chooseFiles(directory: string, kind: string, random: Random): string[] {
  const rank = (file: string): number =>
    Math.sign(usedBytes(readFileSync(join(directory, file)))) + random.fork(file.replace(/\.[^/]+\//, '/')).fraction();
  const files = filesOf(directory).filter((file) => kindOf(file) === kind);
  // Most are spares, which no start needs.
  if (kind.startsWith('journal/')) return files;
  return [...new Map(files.sort((a, b) => rank(a) - rank(b)).map((file) => [dirname(file), file])).values()];
}

export function damageFile(directory: string, file: string, damage: Damage, random: Random): DamagedFile {
  const path = join(directory, file);
  const before = readFileSync(path);
  // Headers are small, and matter most.
  const at = Math.floor(random.fraction() * Math.min(usedBytes(before), random.below(4) === 0 ? 16 : Infinity));
  const sector = at - (at % SECTOR_BYTES);
  if (damage === 'deleted') rmSync(path);
  else if (damage === 'cut') truncateSync(path, at);
  else if (damage === 'flipped') overwrite(path, at, Buffer.of((before[at] ?? 0) ^ (1 << random.below(8))));
  else overwrite(path, sector, Buffer.alloc(Math.min(SECTOR_BYTES, before.length - sector)));
  const after = damage === 'deleted' ? Buffer.alloc(0) : readFileSync(path);
  const destroyed = (kindOf(file) === SEGMENT ? scanSegmentBytes(before).batches : [])
    .map(({ position, header }) =>
      [before, after].map((bytes) => bytes.toString('latin1', position, position + header.bytes)),
    )
    .flatMap(([was, is]) => (was === is ? [] : was));
  const place = damage === 'deleted' ? '' : ` at byte ${at} of ${before.length}`;
  return { description: `${path} ${damage}${place}`, destroyed: destroyed.join() };
}

function overwrite(path: string, position: number, bytes: Buffer): void {
  const descriptor = openSync(path, 'r+');
  writeSync(descriptor, bytes, 0, bytes.length, position);
  closeSync(descriptor);
}

export function segmentText(directory: string): string {
  const segments = filesOf(directory).filter((file) => kindOf(file) === SEGMENT);
  return segments.map((file) => readFileSync(join(directory, file), 'latin1')).join();
}
