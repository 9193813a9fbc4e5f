/** The client-side ledger of the adapter workload, and its checks. */
export { Audit } from './audit.ts';
export type { Counters } from './audit.ts';
export type {
  FaultHistory,
  MessageHistory,
  QueueHistory,
  QueueRules,
  RemovalKind,
  Route,
  SettlementKind,
} from './history.ts';
export { Ledger } from './ledger.ts';
export type {
  ConsumerOptions,
  QueueOptions,
  SendOptions,
  TrackedConsumer,
  TrackedDelivery,
  TrackedMessage,
  TrackedQueue,
  TrackedSettlement,
} from './ledger.ts';
export type { Operation, Timeline } from './timeline.ts';
export { mayBePurged, transfersByInput } from './transfers.ts';
export type { TransferHistory } from './transfers.ts';
