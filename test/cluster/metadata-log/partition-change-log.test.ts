/** Which partition changes share a log line. */
import { expect, it } from 'vitest';
import { incarnation, nodeId, offset, term } from '../../../raft/index.ts';
import { logPartitionChanges } from '../../../src/cluster/metadata-log/partition-change-log.ts';
import { applyRecords, emptyImage } from '../../../src/cluster/metadata/index.ts';
import type { MetadataRecord } from '../../../src/cluster/metadata/index.ts';
import type { LogSink } from '../../../src/platform/ports/index.ts';
import { created, topicIdOf } from '../../protocols/kafka/handlers/handler-rig.ts';

function changed(
  partition: number,
  isr: readonly number[],
  leader: number | null,
  reason = 'node-down',
): MetadataRecord {
  return {
    kind: 'partition-changed',
    topicId: topicIdOf(1),
    partition,
    version: 1,
    replicas: null,
    isr: isr.map(nodeId),
    elr: null,
    lossy: null,
    leadership:
      leader === null
        ? null
        : { leader: nodeId(leader), leaderIncarnation: incarnation('life'), leaderTerm: term(2), unclean: false },
    cause: { reason, nodes: [nodeId(3)], time: 0 },
  };
}

it('logs one line for the partitions that change alike, whatever the order of their ISR', () => {
  const before = applyRecords(emptyImage(), created(1, 'orders', [1, 2, 3, 3, 3, 1, 1, 1]), offset(0), term(1));
  const records = [
    changed(0, [1, 2], null),
    changed(1, [2, 1], null),
    changed(2, [1, 2], 1),
    changed(3, [2, 1], 2),
    changed(4, [2, 1], 1),
    changed(5, [1, 2], null, 'replica-lagging'),
    changed(6, [1, 3], null),
    changed(7, [3, 2, 1], null),
  ];
  const lines: unknown[] = [];
  const sink: LogSink = {
    log: (_level, message, fields) => void lines.push({ message, ...fields }),
    child: () => sink,
  };
  logPartitionChanges(before, applyRecords(before, records, before.end, term(1)), records, sink);
  const common = { topic: 'orders', reason: 'node-down', nodes: '3' };
  const isr = { ...common, message: 'ISR changed', from: '1,2,3', to: '1,2' };
  const leader = { ...common, message: 'partition leader changed', from: 3, isr: '1,2' };
  expect(lines).toEqual([
    { ...isr, partitions: '0,1' },
    { ...leader, to: 1, partitions: '2,4' },
    { ...leader, to: 2, partitions: '3' },
    { ...isr, reason: 'replica-lagging', partitions: '5' },
    { ...isr, to: '1,3', partitions: '6' },
  ]);
});
