/** Public API of tiered storage. Only types: the code is in `engine/`, which loads only on a node with a store. */
export type { TierEngine, TierHost, TierService } from './service.ts';
export type { PendingDeletion, TierPartitionStatus, TierProblem, TierProblemKind, TierStatus } from './status.ts';
