/** The record headers that control delivery, and filters on headers. Shared by clients, the controller and brokers. */
export {
  ADMIN_CLIENT_ID,
  DEFAULT_PRIORITY,
  DELAY_LEVELS_MS,
  DURATION_MAX_MS,
  HEADER_LIMITS,
  HEADER_PREFIX,
  HEADERS,
  HISTORY_HEADERS,
  isAsserted,
  ROUTING_HEADER_PREFIX,
  USER_ID_HEADER,
  withoutAsserted,
} from './header-names.ts';
export {
  decodeHeader,
  dueTime,
  headerText,
  invalidHeaders,
  optionHeaders,
  readOptions,
  textHeader,
} from './message-options.ts';
export type { MessageOptions } from './message-options.ts';
export { deadLetterHeaders, originHeaders, readDeadLetter, readOrigin } from './origin.ts';
export type { Origin } from './origin.ts';
export {
  DEDUPE_HEADERS,
  DEFAULT_DEDUPE_WINDOW_MS,
  isDedupeId,
  isJobId,
  isSpentId,
  needsVerdict,
  resumeJobId,
  SPENT_JOB_ID,
  spendDedupeId,
} from './dedupe-headers.ts';
export {
  CONSUMER_LETTER_PREFIX,
  DEAD_LETTER_CONFIGS,
  defaultDeadLetterTopic,
  readConsumerLetter,
} from './dead-letter-topics.ts';
export { DISCARD_CAUSES, Discards } from './discards.ts';
export type { DiscardCause } from './discards.ts';
export { errorGroupKey } from './error-groups.ts';
export type { ErrorText } from './error-groups.ts';
export { BACKOFF, BACKOFF_MAX_MS, backoffDelayMs, backoffSteps } from './backoff.ts';
export type { Backoff } from './backoff.ts';
export { FILTER_LIMITS, filterHeaders } from './filter/filter.ts';
export type { Filter, FilterKey, FilterLookup, InvalidFilter } from './filter/filter.ts';
export { compileSqlFilter } from './filter/sql-filter.ts';
export { compileTagFilter } from './filter/tag-filter.ts';
export {
  buildForwardedBatch,
  forwardSource,
  isAfter,
  isForwardedBatch,
  leavesMark,
  readForwardId,
  removeMark,
} from './forward-id.ts';
export type { ForwardId, ForwardSequence } from './forward-id.ts';
export {
  DERIVED_PROPERTIES,
  fromJmsPriority,
  isJmsField,
  JMS_DEFAULT_PRIORITY,
  JMS_DIALECT,
  JMS_HEADERS,
  JMS_PROPERTY_PREFIX,
  jmsPropertyHeader,
  jmsPropertyType,
  jmsTypeLabel,
  KEY_PROPERTY,
  toJmsPriority,
} from './jms-fields.ts';
export { DEAD_LETTER_QUEUE, isExpiredTransient } from './jms-expiry.ts';
export { describeBatchFit, readBatchFit } from './batch-fit.ts';
export type { BatchFit } from './batch-fit.ts';
export { describeSequenceGap, lacksEarlierBatch } from './sequence-gap.ts';
export {
  boundedErrors,
  decodeReport,
  DEFAULT_RESULTS_MS,
  droppedReport,
  encodeReport,
  errorDetails,
  errorSummary,
  readErrorReport,
  readErrors,
  REPORT_LIMITS,
  truncated,
} from './job-reports.ts';
export type { AttemptError, ErrorDetails } from './job-reports.ts';
export { buildReplayBatch, HISTORY_CAUSES, isReplayBatch, REPLAY_HEADER, replayedOffset } from './history.ts';
export {
  FINISHED_STATES,
  finishedCounts,
  finishedState,
  isFinishedState,
  LISTED_STATES,
  PURGED_STATES,
  UNFINISHED_STATES,
} from './job-states.ts';
export type { FinishedState, ListedState, PurgedState } from './job-states.ts';
export { partitionKey } from './partition-key.ts';
export { EVENT_LIMITS, EVENT_TYPES, FIRST_CURSOR, isEventCursor, POLL_PREFIX } from './queue-events.ts';
export type { EventCursor, EventGap, EventPage, EventPages, LoggedEvent } from './queue-events.ts';
export { isoTime } from './iso-time.ts';
export {
  invalidScheduleName,
  invalidTiming,
  MISSED_POLICIES,
  readScheduledRun,
  runHeaders,
  SCHEDULE_LIMITS,
} from './schedule.ts';
export {
  CHILD_HEADER,
  FAILURE_POLICIES,
  hasFailedWait,
  isWaitHeader,
  readStage,
  stageHeader,
  WAIT_LIMITS,
  childStack,
  failedChildOf,
} from './child-jobs.ts';
export type { FailurePolicy, Stage } from './child-jobs.ts';
export type {
  MissedPolicy,
  ScheduleAuthor,
  ScheduleDefinition,
  ScheduleMessage,
  ScheduleStatus,
  ScheduleTiming,
} from './schedule.ts';
export { KeyPlacement } from './key-placement.ts';
export type { Placement } from './key-placement.ts';
export { labelOf, NO_LABEL } from './job-label.ts';
export type { JobLabel } from './job-label.ts';
