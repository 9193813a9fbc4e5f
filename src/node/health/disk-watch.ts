/**
 * Times small synced writes, so that nodes can compare their disks whatever their load. It writes only while the journal is slow,
 * or while a peer with a slow disk asks.
 */
import { DiskError, orDiskError } from '../../../storage/index.ts';
import type { Store } from '../../../storage/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { Ports } from '../../platform/ports/index.ts';

const BLOCK = new Uint8Array(4096).fill(1);
/** How many times faster the other disks must be. */
const OUTLIER_FACTOR = 10;

interface Sample {
  readonly at: number;
  readonly ms: number;
}

export class DiskWatch {
  readonly #ports: Pick<Ports, 'disk' | 'clock' | 'log'>;
  readonly #store: Store;
  readonly #path: string;
  readonly #slowMs: number;
  readonly #windowMs: number;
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
  }

  get isSlow(): boolean {
    return this.#slow !== null || this.#pendingMs() > 2 * this.#slowMs;
  }

  tick(): void {
    const { waitingBytes, journalRounds, isFull } = this.#store.status();
    const waits = waitingBytes > 0 && !isFull;
    const lags = waits && this.#waitedAtRound !== null && journalRounds <= this.#waitedAtRound + 1;
    this.#waitedAtRound = waits ? journalRounds : null;
    if (lags || this.#slow !== null) void this.#probe();
  }

  /** The slowest recent probe, or null before the first. Starts another. */
  measure(): number | null {
    const now = this.#ports.clock.now();
    const times = this.#recent.filter(({ at }) => now - at <= this.#windowMs).map(({ ms }) => ms);
    if (now - (this.#recent.at(-1)?.at ?? -Infinity) >= this.#slowMs) void this.#probe();
    return times.length === 0 ? null : Math.max(this.#pendingMs(), ...times);
  }

  /** One long sync can be bad luck, so it counts only after twice the window. */
  isOutlier(othersMs: number): boolean {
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
    if (ms >= this.#slowMs) this.#slow = { since: before?.since ?? since, probes: (before?.probes ?? 0) + 1 };
  }

  async #timeWrite(): Promise<number> {
    const { disk, clock } = this.#ports;
    const file = await disk.open(this.#path, 'create');
    try {
      const start = clock.now();
      await file.write([BLOCK], 0);
      await file.datasync();
      return clock.now() - start;
    } finally {
      await file.close();
      await disk.removeFile(this.#path);
    }
  }
}
