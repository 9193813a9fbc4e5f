/** Reads a whole partition at both isolation levels, and compares it with what its tier has recorded. */
import type { KafkaClient } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import { recordsOf } from '../backup/log-view.ts';
import { readPartition } from '../checkers/index.ts';
import { violated } from '../workload/index.ts';
import { recordId } from '../workload/record-content.ts';
import type { RecordedLog } from './recorded-log.ts';

export async function readsRecorded(client: KafkaClient, log: RecordedLog, invariant: 'T3' | 'T5'): Promise<void> {
  const { id, name } = log.ledger;
  for (const isolation of ['uncommitted', 'committed'] as const) {
    const found = await readPartition(client, id.topic, id.index, isolation);
    for (const { batch, outcome } of log.from(log.start))
      for (const record of recordsOf(batch.bytes).filter(({ offset }) => offset >= log.start)) {
        const expected = isolation === 'committed' && outcome === 'abort' ? 'nothing' : recordId(record);
        const value = found.get(record.offset) ?? 'nothing';
        checked(invariant);
        if (value !== expected)
          violated(invariant, `a read_${isolation} of ${name}@${record.offset} gives ${value}, not ${expected}`);
      }
  }
}
