/** The replica driver's face: what runs a replication group on this node. */
export type { Notice } from './notice.ts';
export { buildControl, controlOf, positionOf } from './batch-bytes.ts';
export { Replica } from './replica.ts';
export type { ProposedBatch, ProposeResult, ReplicaOptions, ReplicaTransport } from './replica.ts';
export { Replicas } from './replicas.ts';
export type { SnapshotSender } from './snapshot-transfer.ts';
export { readSnapshotChunk, recoveredTermBefore, recoverLog, resetLog, scanLog } from './snapshot-log.ts';
export { TurnQueue } from './turn-queue.ts';
export { SendThrottle } from './send-throttle.ts';
export type { RateLimit } from './send-throttle.ts';
