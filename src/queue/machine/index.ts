/** Public API of the queue state machine. */
export { CAUSES, DEFAULT_PRIORITY, MESSAGE_STATES, UNCOUNTED } from './types.ts';
export type {
  Cause,
  CauseCounts,
  Change,
  DeadLetterCause,
  ForwardCause,
  MessageInfo,
  MessageState,
  Outcome,
  Receipt,
  Settlement,
  StateCounts,
  SubscriptionPolicy,
  SubscriptionStats,
} from './types.ts';
export { IDLE_STATUS } from './consumers.ts';
export { among } from './locks.ts';
export type { ConsumerStatus, MachineConsumer, MachineConsumerOptions } from './consumers.ts';
export { CAUSE_CODES, hashOf, plainRun, rowOf, runOf, STATE_CODES } from './run.ts';
export type { Run } from './run.ts';
export { SubscriptionMachine } from './subscription-machine.ts';
export type { Grant, Head } from './subscription-machine.ts';
export type { HeaderTest, MachineEnvironment } from './selection.ts';
export { readTotals, SubscriptionState, writeTotals } from './subscription-state.ts';
export type { Totals } from './subscription-state.ts';
