/** The replicated state machine of `flotilla/log`. */
export type * from './machine.ts';
export { encodeControl, indexAfter } from './entries.ts';
export { MachineRunner } from './machine-runner.ts';
export { checkMachineOptions, MACHINE_SETTINGS } from './options.ts';
export { copyPlain, decodePlain, encodePlain } from './plain-data.ts';
export { SnapshotReader } from './snapshot-stream.ts';
export { restoreState, saveState, versionOf } from './state-codec.ts';
