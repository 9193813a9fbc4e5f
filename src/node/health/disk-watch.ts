/**
 * Times small synced writes, so that nodes can compare their disks whatever their load. It writes only while the journal is slow,
 * for a while after a slow probe, while the node is demoted, or while a peer with a slow disk asks.
 */
import { DiskError, orDiskError } from '../../../storage/index.ts';
import type { Store } from '../../../storage/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { Recurrence } from './recurrence.ts';

const BLOCK = new Uint8Array(4096).fill(1);
/** How many times faster the other disks must be. */
const OUTLIER_FACTOR = 10;
/** Stalls that come and go are added up over so many windows, and must fill one. */
const STALL_WINDOWS = 6;

interface Sample {
  readonly at: number;
  readonly ms: number;
}

interface Stall extends Sample {
  /** The slowest probe of the other disks around that time. Null until they have reported. */
  othersMs: number | null;
}

export class DiskWatch {
  readonly #ports: Pick<Ports, 'disk' | 'clock' | 'log'>;
  readonly #store: Store;
  readonly #path: string;
  readonly #slowMs: number;
  readonly #windowMs: number;
  readonly #recurrence: Recurrence;
  #stalls: readonly Stall[] = [];
  /** The journal's rounds at the last tick, if records were waiting then. */
  #waitedAtRound: number | null = null;
  #probingSince: number | null = null;
  #recent: readonly Sample[] = [];
  /** An unbroken series of slow probes. */
  #slow: { readonly since: number; readonly probes: number } | null = null;

  constructor({ dataDirectory, timing }: NodeConfig, ports: Pick<Ports, 'disk' | 'clock' | 'log'>, store: Store) {
    this.#ports = ports;
    this.#store = store;
    this.#path = `${dataDirectory}/logs/@speed-probe`;
    this.#slowMs = timing.brokerSession / 4;
    this.#windowMs = Math.max(timing.diskStall / 2, 5 * timing.brokerSession);
    this.#recurrence = new Recurrence(timing.brokerSession);
  }

  get isSlow(): boolean {
    return this.#slow !== null || this.#pendingMs() > 2 * this.#slowMs || this.#isRecurring();
  }

  tick(isDemoted: boolean): void {
    const { waitingBytes, journalRounds, isFull } = this.#store.status();
    const waits = waitingBytes > 0 && !isFull;
    const lags = waits && this.#waitedAtRound !== null && journalRounds <= this.#waitedAtRound + 1;
    this.#waitedAtRound = waits ? journalRounds : null;
    if (lags || isDemoted || this.#slow !== null || this.#recurrence.isRecent(this.#ports.clock.now()))
      void this.#probe();
  }

  /** The slowest recent probe, or null before the first. Starts another. */
  measure(): number | null {
    const now = this.#ports.clock.now();
    const times = this.#recent.filter(({ at }) => now - at <= this.#windowMs).map(({ ms }) => ms);
    if (now - (this.#recent.at(-1)?.at ?? -Infinity) >= this.#slowMs) void this.#probe();
    return times.length === 0 ? null : Math.max(this.#pendingMs(), ...times);
  }

  /** @param othersMs the slowest recent probe of the other disks */
  isOutlier(othersMs: number): boolean {
    return this.#stutters(othersMs) || this.#staysSlow(othersMs);
  }

  #isRecurring(): boolean {
    return this.#recurrence.isRecurring(this.#ports.clock.now());
  }

  /** Each stall is also compared with the others at its own time, so load that has ended first on them makes no outlier. */
  #stutters(othersMs: number): boolean {
    if (othersMs === Infinity) return false;
    const now = this.#ports.clock.now();
    let stalledMs = 0;
    for (const stall of this.#stalls) {
      if (now - stall.at <= this.#windowMs) stall.othersMs ??= othersMs;
      // It began some time after the probe before, on average half a tick.
      if (stall.ms >= OUTLIER_FACTOR * Math.max(othersMs, stall.othersMs ?? Infinity))
        stalledMs += stall.ms + this.#slowMs / 2;
    }
    return stalledMs >= this.#windowMs && this.#isRecurring();
  }

  /** One long sync can be bad luck, so it counts only after twice the window. */
  #staysSlow(othersMs: number): boolean {
    const pendingMs = this.#pendingMs();
    if (this.#slow === null) return pendingMs >= Math.max(2 * this.#windowMs, OUTLIER_FACTOR * othersMs);
    const { since, probes } = this.#slow;
    const fastestMs = Math.min(...this.#recent.slice(-probes).map(({ ms }) => ms));
    const isRepeated = probes > 1 || pendingMs > 2 * this.#slowMs;
    return isRepeated && this.#ports.clock.now() - since >= this.#windowMs && fastestMs >= OUTLIER_FACTOR * othersMs;
  }

  #pendingMs(): number {
    return this.#probingSince === null ? 0 : this.#ports.clock.now() - this.#probingSince;
  }

  async #probe(): Promise<void> {
    if (this.#probingSince !== null) return;
    const { clock, log } = this.#ports;
    const since = (this.#probingSince = clock.now());
    const ms = await orDiskError(this.#timeWrite());
    const [at, before] = [clock.now(), this.#slow];
    this.#probingSince = this.#slow = null;
    // The store reports a disk that is full or fails.
    if (ms instanceof DiskError) return log.log('debug', 'disk probe failed', { reason: ms.message });
    this.#recent = [...this.#recent.filter((sample) => at - sample.at <= this.#windowMs), { at, ms }];
    this.#stalls = this.#stalls.filter((stall) => at - stall.at <= STALL_WINDOWS * this.#windowMs);
    if (ms < this.#slowMs) return this.#recurrence.onHealthy();
    this.#slow = { since: before?.since ?? since, probes: (before?.probes ?? 0) + 1 };
    this.#stalls = [...this.#stalls, { at, ms, othersMs: null }];
    this.#recurrence.onFault(at, since);
  }

  /** A stall may hold up the creation of the file instead of its sync. */
  async #timeWrite(): Promise<number> {
    const { disk, clock } = this.#ports;
    const openedFrom = clock.now();
    const file = await disk.open(this.#path, 'create');
    try {
      const start = clock.now();
      await file.write([BLOCK], 0);
      await file.datasync();
      return Math.max(start - openedFrom, clock.now() - start);
    } finally {
      await file.close();
      await disk.removeFile(this.#path);
    }
  }
}
