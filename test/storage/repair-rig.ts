/** Replicas of one log on simulated machines, which repair each other. */
import { overwriteAtRest } from '../../chaos/sim/disk-damage.ts';
import { offset, present } from '../../raft/index.ts';
import type { Donor, LogSettings, ReplicaLog, Store, StoredBatch } from '../../storage/index.ts';
import type { DiskLog } from '../../storage/log/disk-log.ts';
import { ATTEMPTS_BEFORE_GUESS } from '../../storage/repair/disk-integrity.ts';
import { scanSegmentBytes } from '../../storage/segment/batch-scan.ts';
import { StoreRig } from './store-rig.ts';

export class Copy extends StoreRig {
  static level = 5;
  static limits = {};
  limits = {};
  store!: Store;
  log!: ReplicaLog;
  settings: Partial<LogSettings> = {};
  receivedBytes = 0;

  static async many(count: number, batches: readonly StoredBatch[], settings: Partial<LogSettings>, seed = 1) {
    const copies: Copy[] = [];
    for (let index = 0; index < count; index += 1) {
      const copy = new Copy(seed);
      const world = copies[0]?.world ?? copy.world;
      Object.assign(copy, { world, machine: world.machine(`copy-${index}`), settings, limits: this.limits });
      await copy.start();
      await copy.run(copy.store.setFeatureLevel(this.level));
      await copy.persist(copy.log, { append: batches });
      copies.push(copy);
    }
    return copies as [Copy, Copy, Copy];
  }

  get disk() {
    return this.machine.disk;
  }

  get segments(): string[] {
    return this.disk.paths().filter((path) => path.startsWith('/data/logs/topic-a') && path.endsWith('.log'));
  }

  get holes(): number[][] {
    return this.log.integrity.holes.map(({ base, end }) => [base, end]);
  }

  async start(): Promise<void> {
    const opened = await this.tryOpen({ tailBytesPerLogMax: 0, ...this.limits }, { isRepairable: () => true });
    if ('kind' in opened) throw new Error(JSON.stringify(opened));
    this.store = opened;
    this.log = await this.openLog(opened, this.settings);
  }

  async restart(meanwhile: () => void = () => undefined): Promise<void> {
    await this.run(this.store.close());
    this.kill();
    meanwhile();
    await this.start();
  }

  /** Where the batch lies intact, if it does. */
  find({ bytes }: Pick<StoredBatch, 'bytes'>): { path: string; at: number } | undefined {
    return this.segments
      .map((path) => ({ path, at: Buffer.from(this.disk.cachedBytes(path) ?? []).indexOf(bytes) }))
      .find(({ path, at }) => at >= 0 && !this.disk.isUnreadable(path, at, bytes.length));
  }

  flip(batch: Pick<StoredBatch, 'bytes'> | undefined, byte = 62, bit = 0): void {
    const { path, at } = present(this.find(present(batch, 'a batch')), 'the batch');
    this.disk.flipBit(path, (at + byte) * 8 + bit);
  }

  /** Counts the reads from now on of the files whose names end in `suffix`. */
  countReads(suffix: string): { count: number; bytes: number } {
    const reads = { count: 0, bytes: 0 };
    const { disk } = (this.log as DiskLog).set.ports;
    const open = disk.open.bind(disk);
    disk.open = async (path, mode) => {
      const file = await open(path, mode);
      const read = file.read.bind(file);
      if (path.endsWith(suffix))
        file.read = async (...args) => {
          const bytes = await read(...args);
          reads.count += 1;
          reads.bytes += bytes;
          return bytes;
        };
      return file;
    };
    return reads;
  }

  verify(bytesMax = Infinity, base: number = this.log.logStart) {
    return this.run(this.log.integrity.verify({ base: offset(base), end: this.log.logEnd }, bytesMax));
  }

  donors(others: readonly Copy[]): Donor[] {
    return others
      .filter((other) => other !== this)
      .map((other) => async (request) => {
        const response = await other.log.integrity.copy(request);
        if (response.kind === 'batches') this.receivedBytes += response.bytes.length;
        return response;
      });
  }

  async heal(others: readonly Copy[]): Promise<void> {
    await this.verify();
    await this.run(this.log.integrity.repair(this.donors(others)));
  }

  async contents(from?: number): Promise<string[]> {
    return hex(await this.readAll(this.log, from));
  }
}

/** Its segments have batch lists. */
export class ListedCopy extends Copy {
  static override level = 6;
}

export function hex(batches: readonly Pick<StoredBatch, 'bytes'>[]): string[] {
  return batches.map(({ bytes }) => Buffer.from(bytes).toString('hex'));
}

/** Until no hole is left, or further rounds would change none. */
export async function healAll(copies: readonly Copy[]): Promise<void> {
  const state = () => JSON.stringify(copies.map(({ holes }) => holes));
  for (const copy of copies) await copy.verify();
  for (let idle = 0; idle <= ATTEMPTS_BEFORE_GUESS && copies.some(({ holes }) => holes.length > 0);) {
    const before = state();
    for (const copy of copies) await copy.heal(copies);
    idle = before === state() ? idle + 1 : 0;
  }
}

/** What `partition recover --accept-loss` does before it gives up the holes that are left. The last copy leads. */
export async function recoverAll(copies: readonly Copy[]): Promise<void> {
  for (const copy of copies) {
    await copy.verify();
    await copy.run(copy.log.integrity.narrow());
    await copy.heal(copies);
  }
  await healAll(copies);
}

/** Zeroes batches of the first segment, and returns a function that restores them. */
export function zeroBatches({ disk, segments }, ...bases: number[]) {
  const [path] = segments.toSorted();
  const before = Buffer.from(disk.cachedBytes(path));
  const { batches } = scanSegmentBytes(before);
  for (const base of bases) {
    const batch = batches.find(({ header }) => header.base === base);
    const { header, position } = present(batch, `batch ${base}`);
    overwriteAtRest(disk, path, position, Buffer.alloc(header.bytes));
  }
  return () => overwriteAtRest(disk, path, 0, before);
}
