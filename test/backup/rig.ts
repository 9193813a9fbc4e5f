/** A model cluster that serves cuts of in-memory logs, and a repository on virtual time. */
import { SimBackupStore } from '../../chaos/backup/sim-backup-store.ts';
import type { StoreHook } from '../../chaos/backup/sim-backup-store.ts';
import { World } from '../../chaos/sim/index.ts';
import { SimCrypto } from '../../chaos/sim/sim-crypto.ts';
import { batchesIn, createBackup, pruneBackups, readPartition, Repository } from '../../src/backup/index.ts';
import type {
  CreatedBackup,
  CreateOptions,
  Encryption,
  Manifest,
  PruneOptions,
  PruneResult,
} from '../../src/backup/index.ts';
import { ClientError } from '../../src/client/index.ts';
import type { BackupSession, CutPartition } from '../../src/client/index.ts';
import { sleep } from '../../src/platform/ports/index.ts';
import { buildBatch, storedRecords, walkRawRecords } from '../../storage/batch/index.ts';
import { finish } from '../../storage/index.ts';

export interface Entry {
  readonly offset: number;
  readonly term: number;
  readonly key: string;
  readonly value: string | null;
  readonly hasDeleteHorizon?: boolean;
}

/** One partition, with one record in each batch. */
export class ModelLog {
  entries: Entry[] = [];
  start = 0;
  end = 0;
  term = 1;
  compacted = false;
  readonly topicId: string;

  constructor(topicId: string) {
    this.topicId = topicId;
  }

  put(key: string, value: string | null): void {
    this.entries.push({ offset: this.end++, term: this.term, key, value });
  }

  fill(count: number, label = 'secret'): void {
    for (let left = count; left > 0; left--) this.put(`k${this.end}`, `${label} ${this.end}`.padEnd(30, '.'));
  }

  /** Also drops tombstones. The last batch stays. */
  compact(): void {
    const newest = new Map(this.entries.map(({ key, offset }) => [key, offset]));
    this.entries = this.entries.filter(
      ({ key, value, offset }) => offset === this.end - 1 || (newest.get(key) === offset && value !== null),
    );
  }

  trim(start: number): void {
    this.start = start;
    this.entries = this.entries.filter(({ offset }) => offset >= start);
  }

  truncate(end: number): void {
    this.end = end;
    this.entries = this.entries.filter(({ offset }) => offset < end);
  }
}

function batchOf({ offset, term, key, value, hasDeleteHorizon = false }: Entry): Buffer {
  const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value), timestamp: 1 };
  return Buffer.from(buildBatch({ baseOffset: offset, term, hasDeleteHorizon, records: [record] }));
}

export const bytesOf = (log: ModelLog): Buffer => Buffer.concat(log.entries.map(batchOf));

/** The last batch of each key that is not deleted, in hex. */
export function stateOf(batches: Buffer): Map<string, string> {
  const state = new Map<string, string>();
  for (const { header, bytes } of batchesIn(batches, 'log')) {
    const records = Buffer.from(finish(storedRecords(bytes, header)) ?? []);
    finish(
      walkRawRecords(records, 1, ({ keyFrom, keyTo, isTombstone }) => {
        const key = records.toString('utf8', keyFrom, keyTo);
        if (isTombstone) state.delete(key);
        else state.set(key, bytes.toString('hex'));
      }),
    );
  }
  return state;
}

export class Rig {
  readonly world = new World({ seed: 'backup' });
  readonly clock = this.world.machine('operator').ports().clock;
  readonly crypto = new SimCrypto('backup');
  readonly store = new SimBackupStore(this.clock);
  readonly logs = new Map<string, ModelLog>();
  readonly notices: string[] = [];
  readonly outcomes: string[] = [];
  readonly released: string[] = [];
  clusterId = 'cluster-a';
  /** Of the broker's clock. */
  skewMs = 0;
  omitted: NonNullable<Manifest['omitted']> = [];
  excluded: readonly string[] = [];
  encryption: Encryption | null = null;
  /** Changes what the leader sends. */
  onRead = (records: Buffer): Buffer => records;
  #topics = 0;

  /** Creates or recreates a topic. */
  topic(name: string, records = 0): ModelLog {
    const log = new ModelLog(`id${this.#topics++}`);
    log.fill(records);
    this.logs.set(name, log);
    return log;
  }

  start(options: Partial<CreateOptions> = {}): Promise<CreatedBackup> {
    const { store, crypto, encryption, clock } = this;
    const notice = (text: string): void => void this.notices.push(text);
    return createBackup({
      store,
      crypto,
      encryption,
      clock,
      notice,
      chunkBytes: 1000,
      begin: () => this.#begin(),
      ...options,
    });
  }

  create(options: Partial<CreateOptions> = {}): Promise<CreatedBackup> {
    return this.run(this.start(options));
  }

  /** Starts a backup whose process dies at its nth write. */
  async kill(writes: number, options: Partial<CreateOptions> = {}): Promise<void> {
    let left = writes;
    let isOver = false;
    const store = this.store.view((call) => {
      if (left > 0 && (call !== 'put' || --left > 0)) return undefined;
      isOver = true;
      return new Promise(() => undefined);
    });
    void this.start({ store, checkpointMs: 0, ...options }).then(() => (isOver = true));
    await this.world.run(() => isOver);
  }

  async startPrune(options: Partial<PruneOptions>, hook: StoreHook = () => undefined): Promise<PruneResult> {
    const { crypto, encryption, clock } = this;
    return pruneBackups(await Repository.open({ store: this.store.view(hook), crypto, encryption }), {
      clock,
      crypto,
      ...options,
    });
  }

  prune(options: Partial<PruneOptions>, hook?: StoreHook): Promise<PruneResult> {
    return this.run(this.startPrune(options, hook));
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.world.complete(work, { milliseconds: 3_600_000 });
  }

  open(): Promise<Repository> {
    return Repository.open(this);
  }

  async contents({ id }: Pick<Manifest, 'id'>, topic: string): Promise<Buffer> {
    const repository = await this.open();
    const runs: Buffer[] = [];
    for (const partition of (await repository.manifest(id)).partitions.filter((each) => each.topic === topic))
      for await (const { batches } of readPartition(repository, partition)) runs.push(batches);
    return Buffer.concat(runs);
  }

  keys(folder: string): string[] {
    return [...this.store.objects.keys()].filter((key) => key.startsWith(`${folder}/`));
  }

  async #begin(): Promise<BackupSession> {
    await sleep(this.clock, 5);
    const held = new Map([...this.logs].map(([topic, log]) => [topic, [...log.entries]]));
    const included = [...this.logs].filter(([topic]) => !this.excluded.includes(topic));
    const partitions = included.map(([topic, log]): CutPartition => {
      const { topicId, start: logStart, end, term, compacted } = log;
      return {
        topicId,
        topic,
        index: 0,
        logStart,
        end,
        term,
        compacted,
        lastTerm: log.entries.at(-1)?.term ?? 0,
        sizeBytes: bytesOf(log).length,
      };
    });
    return {
      cut: {
        clusterId: this.clusterId,
        time: this.clock.wallNow() + this.skewMs,
        metadata: Buffer.from('secret metadata'),
        omitted: this.omitted,
        excludedTopics: this.excluded,
        partitions,
      },
      read: async ({ topic, end }, from, bytesMax) => {
        await sleep(this.clock, 1);
        if (!this.logs.has(topic)) throw new ClientError('refused', 'deleted', { code: 'RESOURCE_NOT_FOUND' });
        const entries = (held.get(topic) ?? [])
          .filter(({ offset }) => offset >= from)
          .slice(0, Math.ceil(bytesMax / 300));
        return {
          records: this.onRead(Buffer.concat(entries.map(batchOf))),
          next: (entries.at(-1)?.offset ?? end - 1) + 1,
        };
      },
      release: ({ topic }) => void this.released.push(topic),
      end: (outcome) => Promise.resolve(void this.outcomes.push(outcome)),
    };
  }
}
