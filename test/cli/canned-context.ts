/** A command's context without a cluster: canned admin answers, output gathered. */
import { World } from '../../chaos/sim/index.ts';
import { openPort } from '../protocols/http/open-port.ts';
import type { AdminView } from '../../src/protocols/http/index.ts';
import type { AskAdmin } from '../../src/cli/admin-servers.ts';
import { ClusterAccess } from '../../src/cli/cluster-access.ts';
import type { CliContext } from '../../src/cli/context.ts';
import { CliError, EXIT } from '../../src/cli/exit-code.ts';
import type { Format } from '../../src/cli/output.ts';
import type { ClientPorts } from '../../src/client/index.ts';
import type { SaslLogin } from '../../src/client/sasl.ts';
import { sleep } from '../../src/platform/ports/index.ts';

export interface Canned {
  readonly context: CliContext;
  readonly output: () => string;
  readonly bytes: () => Buffer;
  readonly notes: string[];
  /** Admin addresses, in the order in which they were asked. */
  readonly asked: string[];
}

export interface CannedOptions {
  readonly format: Format;
  /** Views by admin address; an address without one cannot be reached. */
  readonly views: Readonly<Record<string, AdminView>>;
  /** Addresses that never answer. */
  readonly silent?: readonly string[];
  /** Milliseconds before the response or failure, by address. */
  readonly delays?: Readonly<Record<string, number>>;
  readonly api?: AskAdmin;
  readonly ports?: ClientPorts;
  readonly sasl?: SaslLogin;
  readonly bootstrap?: readonly string[];
  /** Default: the addresses of the views. */
  readonly adminAddresses?: readonly string[];
  /** Milliseconds for one call; default 1,000. */
  readonly timeoutMs?: number;
}

export function cannedContext(options: CannedOptions): Canned {
  const written: Buffer[] = [];
  const bytes = (): Buffer => Buffer.concat(written);
  const notes: string[] = [];
  const asked: string[] = [];
  const ports = options.ports ?? new World({ seed: 'cli' }).machine('client').ports();
  const access = new ClusterAccess({
    ports,
    sasl: options.sasl,
    bootstrap: options.bootstrap ?? ['nobody:9092'],
    adminAddresses: options.adminAddresses ?? Object.keys(options.views),
    timeoutMs: options.timeoutMs ?? 1000,
    ask: async (address, path, request) => {
      if (request !== undefined)
        return (
          options.api?.(address, path, request) ?? Promise.reject(new CliError(EXIT.unreachable, 'nobody is there'))
        );
      asked.push(address);
      if (options.silent?.includes(address) === true) return new Promise(() => undefined);
      const delay = options.delays?.[address];
      if (delay !== undefined) await sleep(ports.clock, delay);
      const view = options.views[address];
      if (view === undefined)
        return Promise.reject(new CliError(EXIT.unreachable, `cannot reach the admin server at ${address}`));
      const { status, body } = await openPort(view)({ method: 'GET', target: path });
      return status === 200
        ? Promise.resolve(JSON.parse(body) as unknown)
        : Promise.reject(new CliError(EXIT.data, body));
    },
  });
  const context: CliContext = {
    access,
    format: options.format,
    timeoutMs: options.timeoutMs ?? 1000,
    write: (output) => void written.push(Buffer.from(output)),
    flush: () => Promise.resolve(),
    note: (text) => void notes.push(text),
    onInterrupt: () => undefined,
    now: () => 0,
  };
  return { context, output: () => bytes().toString(), bytes, notes, asked };
}
