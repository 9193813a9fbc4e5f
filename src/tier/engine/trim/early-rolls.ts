/**
 * Closes the active segments of tiered replicas while this node's disk is nearly full. A trim frees only whole segments, and its
 * check takes a minute, so it never reaches the end of a segment that is still written.
 */
import type { Partition } from '../../../partition/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import type { TierHost } from '../../service.ts';
import type { TierSizes } from '../sizes.ts';
import { Pressure } from './disk-pressure.ts';
import type { DiskPressures } from './disk-pressure.ts';

/** A segment smaller than this share of a chunk is not worth a new file. */
const CHUNK_SHARE_MIN = 1 / 16;
/** Each roll creates a file. */
const ROLLING_MAX = 64;

export class EarlyRolls {
  readonly #host: TierHost;
  readonly #sizes: TierSizes;
  readonly #disks: DiskPressures;
  readonly #rolledAt = new WeakMap<Partition, number>();
  readonly #rolling = new Set<Partition>();

  constructor(host: TierHost, sizes: TierSizes, disks: DiskPressures) {
    this.#host = host;
    this.#sizes = sizes;
    this.#disks = disks;
  }

  /** Rolls a replica at most once in the time of a check. */
  advance(partition: Partition): void {
    const { config, ports, store } = this.#host.options;
    if (this.#disks.of([config.node]) < Pressure.CRITICAL || this.#rolling.size >= ROLLING_MAX) return;
    // Trims would queue behind a new file that does not fit.
    if (store.space.freeBytes <= store.space.metadataBytes) return;
    if (partition.failed !== null || partition.settings.tier?.isCopyDisabled !== false) return;
    const now = longNow(ports.clock);
    if (now - (this.#rolledAt.get(partition) ?? -Infinity) < this.#sizes.checkMs) return;
    const { log } = partition.replica;
    if ((log.segmentSizes().at(-1)?.bytes ?? 0) < this.#sizes.chunkBytes * CHUNK_SHARE_MIN) return;
    this.#rolledAt.set(partition, now);
    this.#rolling.add(partition);
    void log.roll().finally(() => this.#rolling.delete(partition));
  }
}
