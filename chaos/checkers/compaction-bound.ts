/**
 * D10: compaction stays below the high watermark. An uncommitted record may be truncated, and the older record that it replaced
 * would then be lost. The final check of the keys misses that loss whenever the key is written again.
 */
import type { Replica } from '../../src/replication/replica/index.ts';
import { DiskLog } from '../../storage/log/disk-log.ts';
import { checked } from '../activity.ts';
import { Violation } from '../workload/history.ts';

/** @param fail ends the run, because the node would catch a violation that is thrown inside its compaction */
export function watchCompaction(name: string, replica: Replica, fail: (violation: unknown) => void): void {
  const { log } = replica;
  if (!(log instanceof DiskLog)) return;
  const compact = log.compact.bind(log);
  log.compact = (...pass): Promise<number> => {
    const allowed = Math.max(log.record.cleaned, replica.highWatermark);
    const judge = (): void => {
      const { cleaned } = log.record;
      checked('D10');
      if (cleaned <= allowed) return;
      const where = `${name} of node ${replica.core.config.self.node}`;
      fail(new Violation(`D10: ${where} was compacted up to offset ${cleaned}, but committed only up to ${allowed}`));
    };
    const result = compact(...pass);
    result.then(judge, judge);
    return result;
  };
}
