/**
 * Makes one backup after another during a campaign, interrupts some, prunes beside them, and checks each that finishes.
 *
 *   B5  a backup fails only for a cause, succeeds in a healthy cluster, and stays whole until it is pruned
 */
import type { Random } from '../../raft/index.ts';
import {
  BackupError,
  blobsOf,
  createBackup,
  isPartial,
  pruneBackups,
  Repository,
  verifyBackups,
} from '../../src/backup/index.ts';
import { beginBackup, ClientError, KafkaClient, parseAddress } from '../../src/client/index.ts';
import type { BackupSession } from '../../src/client/index.ts';
import { sleep } from '../../src/platform/ports/index.ts';
import type { Ports } from '../../src/platform/ports/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/index.ts';
import type { Stage, Worker } from '../workload/index.ts';
import { checkBackup, nameOf, promisedBy } from './check-backup.ts';
import type { TakenBackup } from './check-backup.ts';
import { CommittedHistory } from './committed-history.ts';
import type { Reach } from './markers.ts';
import { SimBackupStore } from './sim-backup-store.ts';
import type { BackupShape } from './shape.ts';

const HOLD_MS = 3000;
/** A cluster grants eight holds, and a killed backup keeps its own until that expires. */
const KILLED_HOLDS_MAX = 6;
const CLIENT = { clientId: 'backup', requestTimeoutMs: 3000, connectTimeoutMs: 1000, callTimeoutMs: 6000 };
/** A backup waits a quarter of this for leaders before it leaves partitions out, and the faults are short. */
const PARTIAL_CALL_MS = 1600;
/** Attempts after the faults. Leaders still move back to their preferred nodes then. */
const FINAL_ATTEMPTS = 3;

export interface SavedBackup extends TakenBackup {
  readonly store: SimBackupStore;
}

export class BackupOperator implements Worker {
  readonly name = 'backup';
  readonly pending = 0;
  readonly committed: CommittedHistory;
  /** The complete backups. */
  readonly taken: TakenBackup[] = [];
  /** The last partial backup, with the repository as it was then. */
  #partial: SavedBackup | null = null;
  readonly #stage: Stage;
  readonly #shape: BackupShape;
  readonly #reach: Reach;
  readonly #ports: Ports;
  readonly #random: Random;
  readonly #store: SimBackupStore;
  readonly #loops: Promise<unknown>;
  /** When each killed backup ended. */
  readonly #killedAt: number[] = [];
  #stopped = false;
  #wasCutShort = false;

  constructor(stage: Stage, shape: BackupShape, reach: Reach) {
    this.#stage = stage;
    this.#shape = shape;
    this.#reach = reach;
    this.committed = new CommittedHistory(stage.cluster);
    this.#ports = stage.cluster.clientPorts(this.name);
    this.#random = stage.random(this.name);
    this.#store = new SimBackupStore(this.#ports.clock);
    const loops = [
      this.#repeat(shape.backups.restMs, () => this.#backUp(shape.backups.interrupts, shape.backups.salvages)),
    ];
    if (shape.backups.prunes) loops.push(this.#repeat(1000, () => this.#prune()));
    this.#loops = Promise.all(loops).catch((error: unknown) => stage.cluster.world.fail(error));
  }

  stop(): void {
    this.#stopped = true;
  }

  async atEnd(): Promise<void> {
    await this.#loops;
    let failure = await this.#backUp(false);
    for (let attempt = 1; failure !== null && attempt < FINAL_ATTEMPTS; attempt += 1)
      failure = await this.#backUp(false);
    checked('B5');
    if (failure !== null) violated('B5', `a healthy cluster cannot be backed up: ${failure}`);
    for (const { id, problems } of (await verifyBackups(await this.repository())).backups)
      if (problems.length > 0) violated('B5', `backup ${id} is listed, but damaged: ${problems[0]}`);
  }

  get crypto(): Ports['crypto'] {
    return this.#ports.crypto;
  }

  repository(store = this.#store): Promise<Repository> {
    return Repository.open({ store, crypto: this.#ports.crypto, encryption: null });
  }

  /** A partial backup, or else the last one, in a store that may be damaged. */
  toSalvage(): SavedBackup {
    return this.#partial ?? this.#saved(this.taken.at(-1) ?? violated('B5', 'no backup has finished'));
  }

  #saved(backup: TakenBackup): SavedBackup {
    return { ...backup, store: new SimBackupStore(this.#ports.clock, undefined, new Map(this.#store.objects)) };
  }

  async #repeat(restMs: number, action: () => Promise<unknown>): Promise<void> {
    while (!this.#stopped) {
      await sleep(this.#ports.clock, 1 + this.#random.below(2 * restMs));
      if (this.#stage.pace !== null && !this.#stopped) await action();
    }
  }

  #delay(): Promise<void> {
    return sleep(this.#ports.clock, this.#random.fraction() * this.#shape.backups.storeMs);
  }

  /** Resolves to why it failed, or to null. */
  async #backUp(mayEndEarly: boolean, allowPartial = false): Promise<string | null> {
    const { clock, crypto } = this.#ports;
    const waitMs = (this.#killedAt.at(-KILLED_HOLDS_MAX) ?? -Infinity) + HOLD_MS - clock.now();
    if (waitMs > 0) await sleep(clock, waitMs);
    const bootstrap = this.#stage.cluster.bootstrap().flatMap((address) => parseAddress(address) ?? []);
    const client = new KafkaClient(this.#ports, {
      ...CLIENT,
      bootstrap,
      ...(allowPartial && { callTimeoutMs: PARTIAL_CALL_MS }),
    });
    const ending = mayEndEarly ? (['interrupt', 'kill'] as const)[this.#random.below(5)] : undefined;
    let callsLeft = ending === undefined ? Infinity : 3 + this.#random.below(30);
    let onKilled = (): void => undefined;
    const killed = new Promise<null>((resolve) => (onKilled = () => resolve(null)));
    const store = this.#store.view(() => {
      callsLeft -= 1;
      return ending === 'kill' && callsLeft < 0 ? new Promise(() => onKilled()) : this.#delay();
    });
    const promised = promisedBy(this.#stage, this.committed, this.#shape.workload.main.partitions);
    const { chunkBytes } = this.#shape.backups;
    const options = { store, crypto, clock, encryption: null, chunkBytes, checkpointMs: 20 };
    const run = createBackup({
      ...options,
      begin: () => this.#begin(client, allowPartial),
      isInterrupted: () => callsLeft < 0,
    });
    const [result] = await Promise.allSettled([Promise.race([run, killed])]);
    client.close();
    const wasCutShort = this.#wasCutShort;
    this.#wasCutShort = callsLeft < 0;
    if (result.status === 'rejected') return expectedFailure(result.reason);
    if (result.value === null) {
      this.#killedAt.push(clock.now());
      return 'killed';
    }
    const { manifest } = result.value;
    if (wasCutShort) this.#reach('resumed');
    if (manifest.deletedTopics.length > 0) this.#reach('topic-deleted');
    const earlier = new Set(
      this.taken.at(-1)?.manifest.partitions.flatMap(({ chunks }) => chunks.map(({ digest }) => digest)),
    );
    if (blobsOf(manifest).some(({ digest }) => earlier.has(digest))) this.#reach('incremental');
    const context = { stage: this.#stage, committed: this.committed, repository: await this.repository() };
    const backup = await checkBackup(context, manifest, promised);
    if (!isPartial(manifest)) this.taken.push(backup);
    else if (allowPartial) this.#partial = this.#saved(backup);
    else violated('B2', 'a backup is partial without permission');
    return null;
  }

  async #begin(client: KafkaClient, allowPartial: boolean): Promise<BackupSession> {
    const session = await beginBackup(client, { holdMs: HOLD_MS, allowPartial });
    await client.sleep(this.#shape.backups.delayMs);
    const read = session.read.bind(session);
    session.read = async (partition, from, bytesMax) => {
      const [result] = await Promise.allSettled([read(partition, from, bytesMax)]);
      const hasMoved = this.#stage.cluster.record(partition.topic, partition.index)?.leaderTerm !== partition.term;
      if (result.status === 'fulfilled') {
        if (hasMoved) this.#reach('read-after-failover');
        return result.value;
      }
      const error: unknown = result.reason;
      if (!(error instanceof ClientError) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
      const isExcused =
        this.#stage.history.fragile.has(partition.topic) || (hasMoved && !error.message.includes('unclean'));
      const hasEnded =
        /hold of the backup expired|low on disk space/.test(error.message) && this.#shape.faults.length > 0;
      if (hasEnded) this.#reach('hold-ended');
      else if (!isExcused) violated('B5', `the hold did not keep ${nameOf(partition)}: ${error.message}`);
      throw error;
    };
    return session;
  }

  async #prune(): Promise<void> {
    if (this.taken.length === 0) return;
    const { clock, crypto } = this.#ports;
    const store = this.#store.view(() => this.#delay());
    const options = { clock, crypto, keepLast: 3, isInterrupted: () => this.#stopped };
    const repository = await this.repository(store);
    const [result] = await Promise.allSettled([pruneBackups(repository, options)]);
    if (result.status === 'rejected') expectedFailure(result.reason);
    else if (result.value.removedChunks > 0) this.#reach('pruned');
  }
}

/** Throws what no fault explains. */
export function expectedFailure(error: unknown): string {
  if (error instanceof ClientError && (error.retriable || error.code === 'OFFSET_OUT_OF_RANGE')) return error.message;
  if (error instanceof BackupError && (error.kind === 'interrupted' || error.kind === 'temporary'))
    return error.message;
  if (error instanceof ClientError || error instanceof BackupError)
    violated('B5', `failed without a cause: ${error.message}`);
  throw error;
}
