/** Keeps a queue's reports while its log start moves, by copying them to the end of the log. */
import { keptCopy } from '../../../../storage/batch/index.ts';
import { unlessDamaged } from '../index-store/index.ts';
import type { PartitionLeader } from './partition-leader.ts';
import type { StoredSubscription } from './partition-state.ts';
import { repeatedReports } from './record-events.ts';
import type { StoredReport } from './report-index.ts';
import { reportKey } from './report-record.ts';
import type { Report } from './report-record.ts';
import { mayCopy } from './retainer.ts';
import type { Retainer } from './retainer.ts';

const COPY_BYTES_MAX = 512 << 10;
/** Control records that one copy reads. */
const COPY_READS_MAX = 256;

export function reportRetainer(leader: PartitionLeader, stored: StoredSubscription): Retainer {
  const { id, reports: index } = stored;

  function candidates(end: number): readonly StoredReport[] {
    const found: StoredReport[] = [];
    let [bytes, reads] = [0, 0];
    for (const report of index.below(end)) {
      reads += Number(report.location !== found.at(-1)?.location);
      if (bytes >= COPY_BYTES_MAX || reads > COPY_READS_MAX) break;
      found.push(report);
      bytes += report.size;
    }
    return found;
  }

  /** Leaves out what was removed or replaced during the read. */
  function append(loaded: readonly (readonly [StoredReport, Uint8Array])[]): boolean {
    if (leader.subscriptions()[0]?.stored !== stored || !leader.flush()) return false;
    const reports = loaded.flatMap(([{ last, slot, location }, data]): Report[] => {
      const current = index.find(reportKey(last, slot));
      return current?.location === location ? [{ ...current, data }] : [];
    });
    return reports.length > 0 && leader.append(repeatedReports(id, reports));
  }

  return {
    neededFrom: () => index.firstLocation,
    bytes: () => index.bytes,
    async repeat(end) {
      const guard = <T>(action: () => T): T | void => unlessDamaged<T | void>(action, leader.onDamage);
      const loaded: (readonly [StoredReport, Uint8Array])[] = [];
      const reports = guard(() => candidates(end)) ?? [];
      const bytes = reports.reduce((sum, { size }) => sum + size, 0);
      if (!mayCopy(leader, bytes, bytes < COPY_BYTES_MAX)) return false;
      for (const report of reports) {
        const location = await leader.reader.read(report.location);
        if (location === null) return false;
        // A view would keep its whole record in memory.
        loaded.push([report, keptCopy(location.report(id, report))]);
      }
      return guard(() => append(loaded)) === true && leader.commit();
    },
  };
}
