/** `flotilla/log`: a replicated log and state machine inside your own process. */
import { recoverLogOn, restoreLogOn } from './backup/index.ts';
import type { RecoverOptions, RestoredLog, RestoreOptions } from './backup/index.ts';
import type { LogOptions } from './contract.ts';
import type { MachineOptions } from './machine/index.ts';
import { openLogOn } from './open-log.ts';
import type { Log, StateMachine } from './open-log.ts';
import { realClientPorts, realPorts } from './real-ports.ts';
import { connectLogOn } from './remote/index.ts';
import type { ConnectOptions, RemoteLog } from './remote/index.ts';

export type { AdminOptions, GroupAdmin, Leadership, LogStatus, MachineAdmin, MemberStatus } from './admin/index.ts';
export type { BackupInfo, RecoverOptions, RestoredLog, RestoreOptions } from './backup/index.ts';
export type { CallOptions, LogOptions, TlsOptions } from './contract.ts';
export { LogError } from './errors.ts';
export type { LogErrorCode } from './errors.ts';
export type { AppendOptions, Entry, LogBounds, ReadOptions } from './log-api.ts';
export type {
  ApplyContext,
  Divergence,
  Machine,
  MachineHealth,
  MachineOptions,
  MachineStatus,
  QueryOptions,
  SnapshotInfo,
} from './machine/index.ts';
export type { Log, StateMachine } from './open-log.ts';
export type { ConnectOptions, RemoteLog } from './remote/index.ts';

/** Opens this node's replica. Resolves once the directory and the port are open; calls wait for a leader. */
export function openLog<State, Command, Result>(
  options: LogOptions & MachineOptions<State, Command, Result>,
): Promise<StateMachine<State, Command, Result>>;
export function openLog(options: LogOptions): Promise<Log>;
export function openLog(options: LogOptions): Promise<unknown> {
  return openLogOn(realPorts(), options);
}

/** Connects to a group without becoming a replica. Resolves once a server has responded; calls wait for a leader. */
export function connectLog<Command = unknown, Result = unknown>(
  options: ConnectOptions,
): Promise<RemoteLog<Command, Result>> {
  return connectLogOn(realClientPorts(), options);
}

/** Prepares a directory for `openLog` from backups, as a node of a new group. Resolves to one report for each log. */
export function restoreLog(options: RestoreOptions): Promise<RestoredLog[]> {
  return restoreLogOn(realPorts(), options);
}

/** The same from the directory of one survivor, when a majority is lost for good. Each report says what may be lost. */
export function recoverLog(options: RecoverOptions): Promise<RestoredLog[]> {
  return recoverLogOn(realPorts(), options);
}
