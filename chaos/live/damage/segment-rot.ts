/** Damages batches in the segment files of all replicas of one partition, and leaves one good copy of each. */
import { existsSync, readdirSync } from 'node:fs';
import { open, readFile, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { present } from '../../../raft/index.ts';
import type { Random } from '../../../raft/index.ts';
import { BATCH_HEADER_SIZE } from '../../../storage/batch/index.ts';
import { scanSegmentBytes } from '../../../storage/segment/batch-scan.ts';

/** Without `--damage`, a round mixes these. Each stays within one batch. */
const BATCH_DAMAGES = ['flipped', 'zeroed', 'swapped'] as const;
/** The nodes' disk port fails with EIO, EACCES or EROFS. The batches also get a flipped bit, so that the files show their repair. */
export const DISK_ERRORS = ['unreadable', 'denied', 'read-only'] as const;
export const ROT_DAMAGES = [...BATCH_DAMAGES, 'truncated', 'deleted', ...DISK_ERRORS] as const;
export type RotDamage = (typeof ROT_DAMAGES)[number];

const PAGE_BYTES = 4096;
const DRAWS_PER_BATCH = 20;

export interface StoredBatch {
  readonly path: string;
  readonly position: number;
  readonly bytes: number;
  readonly base: number;
  readonly crc: number;
}

export interface Hit {
  readonly damage: RotDamage;
  /** Consecutive batches of one file. */
  readonly batches: readonly StoredBatch[];
}

/** Recovery deletes the segments that it writes again. */
function emptyIfGone(error: NodeJS.ErrnoException): Buffer {
  if (error.code !== 'ENOENT') throw error;
  return Buffer.alloc(0);
}

/** The batches of the topic's partition 0, up to the first damage in each segment. */
export async function readBatches(dataDirectory: string, topic: string): Promise<readonly StoredBatch[]> {
  const logs = join(dataDirectory, 'logs');
  const directory = readdirSync(logs).find((name) => name.startsWith(`${topic}-0.`));
  if (directory === undefined) return [];
  const batches: StoredBatch[] = [];
  for (const name of readdirSync(join(logs, directory)).sort()) {
    const path = join(logs, directory, name);
    if (!name.endsWith('.log')) continue;
    for (const { header, position } of scanSegmentBytes(await readFile(path).catch(emptyIfGone)).batches)
      batches.push({ path, position, bytes: header.bytes, base: header.base, crc: header.crc });
  }
  return batches;
}

/** Takes the replicas in turn until `count` copies are hit, or no more can be. One draw in four aims at the batch that was hit last. */
export function drawHits(
  random: Random,
  replicas: readonly (readonly StoredBatch[])[],
  count: number,
  only: RotDamage | undefined,
): readonly Hit[] {
  const hits: Hit[] = [];
  const damaged = new Set<StoredBatch>();
  const badCopies = new Map<number, number>();
  const mayHit = (batch: StoredBatch): boolean =>
    !damaged.has(batch) && (badCopies.get(batch.base) ?? 0) < replicas.length - 1;
  for (let draw = 0; damaged.size < count && draw < DRAWS_PER_BATCH * count; draw += 1) {
    const log = replicas[draw % replicas.length] ?? [];
    const again = random.below(4) === 0 ? log.find(({ base }) => base === hits.at(-1)?.batches[0]?.base) : undefined;
    const target = present(again ?? log[random.below(log.length)], 'a batch to damage');
    const damage = only ?? present(BATCH_DAMAGES[random.below(BATCH_DAMAGES.length)], 'a kind of damage');
    const from = damage === 'deleted' ? 0 : target.position;
    const to = damage === 'deleted' || damage === 'truncated' ? Infinity : from;
    const batches = log.filter(({ path, position }) => path === target.path && position >= from && position <= to);
    if (!batches.every(mayHit)) continue;
    hits.push({ damage, batches });
    for (const batch of batches) {
      damaged.add(batch);
      badCopies.set(batch.base, (badCopies.get(batch.base) ?? 0) + 1);
    }
  }
  return hits;
}

export async function applyHit({ damage, batches }: Hit, random: Random): Promise<void> {
  const { path, position, bytes } = present(batches[0], 'a batch to damage');
  if (damage === 'deleted') return rm(path);
  if (damage === 'truncated') return truncate(path, position + random.below(bytes));
  const file = await open(path, 'r+');
  try {
    const { buffer: batch } = await file.read(Buffer.alloc(bytes), 0, bytes, position);
    const at = random.below(random.below(2) === 0 ? BATCH_HEADER_SIZE : bytes - BATCH_HEADER_SIZE);
    if (damage === 'zeroed') batch.fill(0, at, Math.min(bytes, at + PAGE_BYTES));
    else if (damage === 'swapped')
      await file.read(batch, at, Math.min(bytes - at, PAGE_BYTES), position + at === 0 ? 1 : 0);
    else batch.writeUInt8(batch.readUInt8(at) ^ (1 << random.below(8)), at);
    await file.write(batch, 0, bytes, position);
    await file.datasync();
  } finally {
    await file.close();
  }
}

/** Null if the file is missing. */
export async function readStored({ path, position, bytes }: StoredBatch): Promise<Buffer | null> {
  if (!existsSync(path)) return null;
  const file = await open(path, 'r');
  try {
    return (await file.read(Buffer.alloc(bytes), 0, bytes, position)).buffer;
  } finally {
    await file.close();
  }
}
