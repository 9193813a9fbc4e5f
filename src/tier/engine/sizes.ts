/** The sizes and times of uploads and trims. `Thresholds` describes them. */
import type { NodeConfig } from '../../config/index.ts';

export interface TierSizes {
  readonly chunkBytes: number;
  readonly uploadBytes: number;
  readonly rangeBytes: number;
  readonly uploadMs: number;
  readonly checkMs: number;
  /** Between two looks at the led partitions. */
  readonly tickMs: number;
}

export function tierSizes({ thresholds = {} }: NodeConfig): TierSizes {
  const { tierChunk = 4 << 20, tierUpload = 64 << 20, tierRange = 1 << 30 } = thresholds;
  const { tierUploadMs = 3_600_000, tierCheckMs = 60_000 } = thresholds;
  return {
    chunkBytes: tierChunk,
    uploadBytes: tierUpload,
    rangeBytes: tierRange,
    uploadMs: tierUploadMs,
    checkMs: tierCheckMs,
    tickMs: Math.ceil(Math.min(1000, tierUploadMs / 4, tierCheckMs / 4)),
  };
}
