/** What the commands share: the library, its options, a connection, Ctrl-C and the exit code of each error. */
import { once } from 'node:events';
import type { LogError, LogErrorCode, LogOptions, TlsOptions } from '../../log/index.ts';
import type * as Tools from '../../log/tools/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { render } from '../output.ts';
import type { Format, Shown } from '../output.ts';

export interface TlsFlags {
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsName?: readonly string[];
  readonly tlsClient?: readonly string[];
}

export interface RemoteFlags extends TlsFlags {
  readonly servers: readonly string[];
  readonly name: string;
  readonly timeout: number;
  readonly output: Format;
}

export interface NodeFlags extends Pick<LogOptions, 'id' | 'voters'> {
  readonly dir: string;
}

export interface Session {
  readonly library: typeof Tools;
  /** Aborts on the first SIGINT or SIGTERM. The second ends the process. */
  readonly signal: AbortSignal;
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** All others are about the data. */
const EXIT_CODES: Partial<Record<LogErrorCode, number>> = {
  'invalid-argument': EXIT.usage,
  'directory-in-use': EXIT.config,
  'wrong-directory': EXIT.config,
  'cannot-listen': EXIT.config,
  disk: EXIT.config,
  'disk-full': EXIT.config,
  overloaded: EXIT.temporary,
  timeout: EXIT.temporary,
  closed: EXIT.temporary,
  'outcome-unknown': EXIT.temporary,
  aborted: EXIT.interrupted,
};

const isLogError = (error: unknown): error is LogError => error instanceof Error && error.name === 'LogError';

export function tlsOf({ tlsCa, tlsCert, tlsKey, tlsName, tlsClient }: TlsFlags): { readonly tls?: TlsOptions } {
  if ((tlsCa ?? tlsCert ?? tlsKey ?? tlsName ?? tlsClient) === undefined) return {};
  if (tlsCa === undefined || tlsCert === undefined)
    throw new CliError(EXIT.usage, 'TLS needs both --tls-ca and --tls-cert');
  const lists = {
    ...(tlsName !== undefined && { names: tlsName }),
    ...(tlsClient !== undefined && { clients: tlsClient }),
  };
  return { tls: { ca: tlsCa, certificate: tlsCert, key: tlsKey ?? tlsCert, ...lists } };
}

export async function withLibrary<T>(work: (session: Session) => Promise<T>): Promise<T> {
  const interruption = new AbortController();
  const release = (): void => SIGNALS.forEach((name) => process.off(name, interrupt));
  const interrupt = (): void => {
    release();
    interruption.abort();
  };
  for (const name of SIGNALS) process.on(name, interrupt);
  try {
    return await work({ library: await import('../../log/tools/index.ts'), signal: interruption.signal });
  } catch (error) {
    if (!isLogError(error)) throw error;
    const isDenied = error.code === 'refused' && /certificate|TLS/.test(error.message);
    throw new CliError(isDenied ? EXIT.denied : (EXIT_CODES[error.code] ?? EXIT.data), error.message, '', {
      cause: error,
    });
  } finally {
    release();
  }
}

export function withClient<T>(
  flags: RemoteFlags,
  work: (client: Tools.LogClient, session: Session) => Promise<T>,
): Promise<T> {
  const servers = flags.servers.map((server) => server.replace(/^\d+@/, ''));
  const options = { servers, name: flags.name, timeoutMs: flags.timeout, ...tlsOf(flags) };
  return withLibrary(async (session) => {
    const { library, signal } = session;
    const client = await library.openClient(library.realPorts(), { ...options, signal }).catch((error: unknown) => {
      if (!isLogError(error) || error.code !== 'timeout') throw error;
      throw new CliError(EXIT.unreachable, error.message, 'check --servers, --name and the --tls options');
    });
    try {
      return await work(client, session);
    } finally {
      await client.close();
    }
  });
}

export async function print(output: string | Uint8Array): Promise<void> {
  // An error ends the wait too. The CLI's own listener reports it.
  if (!process.stdout.write(output) && process.stdout.writable)
    await Promise.allSettled([once(process.stdout, 'drain')]);
}

export async function show({ output }: { readonly output: Format }, shown: Shown): Promise<void> {
  await print(await render(shown, output));
}
