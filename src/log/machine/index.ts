/** The replicated state machine of `flotilla/log`. */
export type * from './machine.ts';
export { encodeBatch, encodeControl, indexAfter } from './entries.ts';
export { checkBatch, InputEncoder } from './input.ts';
export { MachineRunner } from './machine-runner.ts';
export type { Trial } from './migration-trials.ts';
export { checkQueryName } from './named-queries.ts';
export { checkMachineOptions, MACHINE_SETTINGS } from './options.ts';
export { isFailure, messageOf, Outcomes } from './outcome.ts';
export type { Outcome } from './outcome.ts';
export { copyPlain, decodePlain, encodePlain } from './plain-data.ts';
export { isStale } from './queries.ts';
export type { Session } from './sessions.ts';
export { SnapshotReader } from './snapshot-stream.ts';
export { restoreState, saveState, versionOf } from './state-codec.ts';
export { UserCall } from './user-calls.ts';
export { isSplit, OPT_IN_STEPS } from './version-gate.ts';
