/** The sizes and times of uploads and trims. `Thresholds` describes them. */
import { memoryBudget } from '../../config/index.ts';
import type { TierHost } from '../service.ts';

const UPLOADED_CHUNKS_MAX = 8;

export interface TierSizes {
  readonly chunkBytes: number;
  readonly uploadBytes: number;
  readonly rangeBytes: number;
  readonly uploadMs: number;
  readonly checkMs: number;
  /** Between two looks at the led partitions. */
  readonly tickMs: number;
  /** The chunks that a node holds in memory at a time. Each checked one comes with its local copy. */
  readonly uploadedChunks: number;
  readonly checkedChunks: number;
}

export function tierSizes({ config, ports }: TierHost['options']): TierSizes {
  const { thresholds = {} } = config;
  const { tierChunk = 4 << 20, tierUpload = 64 << 20, tierRange = 1 << 30 } = thresholds;
  const { tierUploadMs = 3_600_000, tierCheckMs = 60_000 } = thresholds;
  const fitting = Math.floor(memoryBudget(config, ports.host).tierTransfers / 2 / tierChunk);
  const uploadedChunks = Math.max(1, Math.min(UPLOADED_CHUNKS_MAX, fitting));
  return {
    uploadedChunks,
    checkedChunks: Math.ceil(uploadedChunks / 2),
    chunkBytes: tierChunk,
    uploadBytes: tierUpload,
    rangeBytes: tierRange,
    uploadMs: tierUploadMs,
    checkMs: tierCheckMs,
    tickMs: Math.ceil(Math.min(1000, tierUploadMs / 4, tierCheckMs / 4)),
  };
}
