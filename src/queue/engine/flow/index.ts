/** Public API of flow control: the rate limit and the concurrency limit of a subscription, across its partitions. */
export { LEDGER_PARTITION } from './permits.ts';
export type { LedgerLink, PermitHello, PermitHolder, PermitRelay, PermitReport } from './permits.ts';
export { SubscriptionFlow } from './subscription-flow.ts';
