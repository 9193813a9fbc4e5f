/** Opens a log on the host of its directory. The first log opens the host, and the last one closes it. */
import type { Clock, Disk } from '../../storage/index.ts';
import type { LogFields, LogSink } from '../platform/ports/index.ts';
import type { LogOptions, LogPorts, Settings } from './contract.ts';
import { LogError } from './errors.ts';
import type { ReplicatedGroup } from './group.ts';
import { LogHost } from './host.ts';
import { sharedOptions } from './options.ts';

interface Directory {
  host: LogHost | null;
  /** The settings that the host was opened with. */
  settings: Settings;
  /** Logs are opened and closed one at a time. */
  last: Promise<unknown>;
  users: number;
}

/** A disk port stands for a process, of which the simulator has many. */
const processes = new WeakMap<Disk, Map<string, Directory>>();

/** The logger runs outside of the core's steps, so it may call the log, or throw. */
function sinkOf(logger: NonNullable<LogOptions['logger']>, clock: Clock, common: LogFields = {}): LogSink {
  return {
    log: (level, message, fields) => clock.defer(() => logger(level, message, { ...common, ...fields })),
    child: (fields) => sinkOf(logger, clock, { ...common, ...fields }),
  };
}

function refuseDifferent(open: Settings, wanted: Settings): void {
  const expected = sharedOptions(open);
  for (const [key, value] of Object.entries(sharedOptions(wanted))) {
    if (value === expected[key]) continue;
    const message = `${wanted.directory} is open in this process with ${key} ${String(expected[key])}, not ${value}`;
    throw new LogError('directory-in-use', message);
  }
}

export function isDirectoryOpen({ disk }: LogPorts, directory: string): boolean {
  return processes.get(disk)?.has(directory) === true;
}

/** `settings.directory` is absolute, and the same string for all logs in one directory. */
export async function openGroup(
  ports: LogPorts,
  settings: Settings,
  logger?: LogOptions['logger'],
): Promise<ReplicatedGroup> {
  const directories = processes.get(ports.disk) ?? new Map<string, Directory>();
  const directory = directories.get(settings.directory) ?? { host: null, settings, last: Promise.resolve(), users: 0 };
  processes.set(ports.disk, directories.set(settings.directory, directory));
  directory.users += 1;
  const serially = <T>(action: () => Promise<T>): Promise<T> => (directory.last = directory.last.then(action, action));
  const leave = async (): Promise<void> => {
    const { host } = directory;
    if (host?.groups.size === 0) {
      directory.host = null;
      await host.close();
    }
    directory.users -= 1;
    if (directory.users === 0) directories.delete(settings.directory);
  };
  const release = (group: ReplicatedGroup): Promise<void> =>
    serially(() => {
      directory.host?.remove(group);
      return leave();
    });

  // Logs that are closing or have failed may still hold the name, or a failed store.
  const stopping = [...(directory.host?.groups.values() ?? [])].filter(({ stopped }) => stopped !== null);
  await Promise.allSettled(stopping.map(({ closed }) => closed));
  const sink = logger === undefined ? ports.log : sinkOf(logger, ports.clock);
  return await serially(async () => {
    try {
      if (directory.host === null) directory.settings = settings;
      refuseDifferent(directory.settings, settings);
      directory.host ??= await LogHost.open({ ...ports, log: sink }, settings);
      return await directory.host.openGroup(settings, sink.child({ log: settings.name }), release);
    } catch (error) {
      await leave();
      throw error;
    }
  });
}
