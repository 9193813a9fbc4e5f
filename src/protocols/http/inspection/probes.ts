/** Measures the fsync latency of the data disk on request. */
import { millis } from '../../../../raft/index.ts';
import { DiskError, logsPath, orDiskError } from '../../../../storage/index.ts';
import type { Ports } from '../../../platform/ports/index.ts';

export type DiskSample =
  | { readonly fsyncMs: number; readonly freeBytes: number; readonly totalBytes: number }
  | { readonly failure: string };

const SYNCS = 5;
const PROBE_TIMEOUT = millis(3000);
/** Requests within this time share a result, so that polling does not load the disk. */
const REUSE_MS = millis(2000);

export class DiskProbe {
  readonly #ports: Pick<Ports, 'disk' | 'clock'>;
  readonly #directory: string;
  #sample: Promise<DiskSample> | null = null;

  constructor(ports: Pick<Ports, 'disk' | 'clock'>, dataDirectory: string) {
    this.#ports = ports;
    this.#directory = logsPath(dataDirectory);
  }

  sample(): Promise<DiskSample> {
    const { clock } = this.#ports;
    this.#sample ??= new Promise((resolve) => {
      const timer = clock.setTimer(PROBE_TIMEOUT, () =>
        resolve({ failure: `${SYNCS} syncs did not finish in ${PROBE_TIMEOUT} ms` }),
      );
      void orDiskError(this.#measure()).then((result) => {
        timer.cancel();
        clock.setTimer(REUSE_MS, () => (this.#sample = null));
        resolve(result instanceof DiskError ? { failure: result.message } : result);
      });
    });
    return this.#sample;
  }

  async #measure(): Promise<DiskSample> {
    const { disk, clock } = this.#ports;
    const file = await disk.open(`${this.#directory}/@fsync-probe`, 'create');
    const times: number[] = [];
    try {
      while (times.length < SYNCS) {
        const start = clock.now();
        await file.write([Buffer.alloc(4096, times.length + 1)], 0);
        await file.datasync();
        times.push(clock.now() - start);
      }
    } finally {
      await file.close();
      await disk.removeFile(file.path);
    }
    return {
      fsyncMs: times.toSorted((left, right) => left - right)[SYNCS >> 1] ?? 0,
      freeBytes: await disk.freeBytes(this.#directory),
      totalBytes: await disk.totalBytes(this.#directory),
    };
  }
}
