/** `flotilla log serve`: one node of an embedded log as a process of its own. */
import { pathToFileURL } from 'node:url';
import type { LogOptions } from '../../log/index.ts';
import { absolutePath, NodeLog } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { keyValuePairs } from '../option-values.ts';
import { tlsOf, withLibrary } from './session.ts';
import type { NodeFlags, Session, TlsFlags } from './session.ts';

export interface ServeFlags extends NodeFlags, TlsFlags {
  readonly name: string;
  readonly machine?: string;
  readonly listen?: string;
  readonly set?: readonly string[];
}

const RESERVED = ['id', 'directory', 'voters', 'name', 'listen', 'machine', 'tls', 'logger'];
const EXIT_WAIT_MS = 1000;

/** `openLog` checks the names and the ranges. */
function settingOf([key, text]: readonly [string, string]): readonly [string, number | boolean] {
  if (RESERVED.includes(key))
    throw new CliError(EXIT.usage, `--set cannot set ${key}`, 'see `flotilla log serve --help`');
  if (text === 'true' || text === 'false') return [key, text === 'true'];
  if (/^\d+$/.test(text)) return [key, Number(text)];
  throw new CliError(EXIT.usage, `--set ${key} must be a whole number, true or false, not "${text}"`);
}

async function loadMachine({ library }: Session, file: string): Promise<object> {
  const exported = await library.importModule(pathToFileURL(absolutePath(file)).href).catch((cause: unknown) => {
    throw new CliError(EXIT.config, `cannot load the machine ${file}: ${String(cause)}`, '', { cause });
  });
  // The exports of a CommonJS module arrive as the default export.
  const inner = Object(exported['default']) as typeof exported;
  for (const each of [exported['default'], exported['machine'], inner['default'], inner['machine']])
    if (typeof each === 'object' && each !== null && 'apply' in each) return each;
  throw new CliError(EXIT.config, `${file} exports no machine`, 'add `export default { initial, apply }`');
}

async function run(flags: ServeFlags, session: Session): Promise<void> {
  const { id, dir: directory, voters, name, listen } = flags;
  const { library, signal } = session;
  const sink = NodeLog.open({ level: 'info', format: 'auto' });
  const options: LogOptions = {
    ...Object.fromEntries(keyValuePairs(flags.set ?? [], '--set').map(settingOf)),
    id,
    directory,
    voters,
    name,
    ...(listen !== undefined && { listen }),
    ...tlsOf(flags),
    ...(flags.machine !== undefined && { machine: await loadMachine(session, flags.machine) }),
    logger: (level, message, fields) => sink.log(level, message, fields),
  };
  const log = await library.openLog(options);
  sink.log('info', 'log is open', { log: name, id, directory });
  if (signal.aborted) await log.close();
  else signal.addEventListener('abort', () => void log.close());
  const reason = await log.closed;
  if (reason !== null) throw reason;
}

export async function serve(flags: ServeFlags): Promise<void> {
  try {
    await withLibrary((session) => run(flags, session));
  } finally {
    // The machine's module may hold timers or sockets, and a supervisor must see a stopped replica exit.
    setTimeout(() => process.exit(), EXIT_WAIT_MS).unref();
  }
}
