/** `openLog` on given ports, real or simulated: checks the options, opens the group and puts its handle together. */
import type { LogOptions, LogPorts } from './contract.ts';
import type { LogError } from './errors.ts';
import { logApi } from './log-api.ts';
import type { LogCalls } from './log-api.ts';
import { openGroup } from './open-group.ts';
import { checkOptions } from './options.ts';

export interface Lifetime {
  /** Hands leadership over, rejects the pending calls as `closed`, and releases the directory and the port. */
  close(): Promise<void>;
  /** Resolves once the replica has stopped and released them: to null after `close`, otherwise to the reason. */
  readonly closed: Promise<LogError | null>;
}

export type Log = LogCalls & Lifetime;

/** Resolves once the directory and the port are open. Calls wait for a leader. */
export async function openLogOn(ports: LogPorts, options: LogOptions): Promise<Log> {
  const checked = checkOptions(options, 'log', []);
  const settings = { ...checked, directory: ports.resolvePath?.(checked.directory) ?? checked.directory };
  const group = await openGroup(ports, settings, options.logger);
  const lifetime: Lifetime = {
    close: () => group.close(),
    closed: group.closed.then((error) => (error.code === 'closed' ? null : error)),
  };
  return { ...logApi(group), ...lifetime };
}
