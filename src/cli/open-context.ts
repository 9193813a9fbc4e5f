/** Opens the real context of a command: ports, the cluster that is meant, standard output. */
import { seededRandom } from '../../raft/index.ts';
import { isAlive, NodeClock, NodeNetwork } from '../platform/runtime/index.ts';
import { adminClient } from './admin-get.ts';
import { ClusterAccess, parseBootstrap } from './cluster-access.ts';
import type { CliContext, LocalProcesses, Screen } from './context.ts';
import { CliError, EXIT } from './exit-code.ts';
import { adminAddress, findStarted, kafkaAddress } from './local-cluster.ts';
import type { FoundCluster } from './local-cluster.ts';
import { printable } from './output.ts';
import type { Format } from './output.ts';
import { shortened, terminalWidth, writeNote } from './terminal-text.ts';
import { clientAccess, securityDirectoryOf } from './certificates/secure-settings.ts';
import type { ClientAccess } from '../client/index.ts';
import { asLocalAdmin, connectionSecurity } from './connection-security.ts';
import type { SecurityOptions } from './connection-security.ts';

export interface CommonOptions extends SecurityOptions {
  readonly bootstrap?: string;
  readonly admin?: string;
  readonly nodeConfig?: string;
  readonly output: Format;
  /** Milliseconds. */
  readonly timeout: number;
}

interface Meant {
  /** Of a local cluster started with `--secure`. */
  readonly local?: ClientAccess;
  /** The local cluster that the addresses are those of. */
  readonly found?: FoundCluster;
  readonly bootstrap: readonly string[];
  readonly adminAddresses: readonly string[];
}

const DEFAULT_BOOTSTRAP = ['127.0.0.1:9092'];

function clusterMeant(given: string | undefined): Meant {
  const named = given ?? (process.env['FLOTILLA_BOOTSTRAP'] || undefined);
  if (named !== undefined) return { bootstrap: parseBootstrap(named), adminAddresses: [] };
  const found = findStarted(process.cwd());
  if (found === null) return { bootstrap: DEFAULT_BOOTSTRAP, adminAddresses: [] };
  const { cluster } = found;
  return {
    found,
    ...(cluster.secure === true && { local: clientAccess(securityDirectoryOf(found.dataDir)) }),
    bootstrap: cluster.nodes.map((node) => kafkaAddress(cluster, node)),
    adminAddresses: cluster.nodes.map((node) => adminAddress(cluster, node)),
  };
}

async function configuredNode({ nodeConfig }: CommonOptions): Promise<string | undefined> {
  if (nodeConfig === undefined || process.env['FLOTILLA_BOOTSTRAP']) return undefined;
  const address = await (await import('./commands/tools.ts')).nodeAddress(nodeConfig);
  if (typeof address === 'string') return address;
  throw new CliError(EXIT.config, address.problem, 'name the brokers with FLOTILLA_BOOTSTRAP or --bootstrap');
}

/** The caller closes `access`. */
export async function openContext(options: CommonOptions): Promise<CliContext> {
  const { local, found, ...addresses } = clusterMeant(options.bootstrap ?? (await configuredNode(options)));
  const { sockets, sasl, admin } = await connectionSecurity(
    local === undefined ? options : asLocalAdmin(local, options),
  );
  const clock = new NodeClock();
  // Only spreads load and waits: no secrets, so node:crypto need not be loaded.
  const ports = {
    clock,
    network: new NodeNetwork(() => undefined).secured(sockets),
    random: seededRandom(`${process.pid} ${process.hrtime.bigint()}`),
  };
  const access = new ClusterAccess({
    ports,
    ...addresses,
    ...(options.admin !== undefined && { adminAddresses: parseBootstrap(options.admin, '--admin') }),
    sasl,
    ask: adminClient(options.timeout, admin),
    timeoutMs: options.timeout,
  });
  // A stopped cluster's ports may have gone to another. Scripts rely on reaching that one, so this only warns.
  if (found?.cluster.clusterId != null && options.admin === undefined)
    access.expectCluster(found.cluster.clusterId, (other) =>
      writeNote(
        printable(`flotilla: warning: using cluster ${other}, which has the ports of the cluster in ${found.dataDir}`),
      ),
    );
  return { ...openTerminal(options.output), access, timeoutMs: options.timeout, localProcesses, afterUnregister };
}

async function afterUnregister(): Promise<void> {
  const note = (line: string): void => writeNote(`flotilla: ${line}`);
  try {
    const found = findStarted(process.cwd());
    if (found !== null) await (await import('./up/removed-nodes.ts')).forgetUnregistered(found.dataDir, note);
  } catch (error) {
    // The command has succeeded, and may have meant another cluster.
    if (!(error instanceof CliError)) throw error;
    note(`warning: ${error.message}`);
  }
}

function localProcesses(clusterId: string | null): LocalProcesses | null {
  try {
    const cluster = findStarted(process.cwd())?.cluster;
    if (clusterId === null || cluster?.clusterId !== clusterId) return null;
    return new Map(cluster.nodes.map((node) => [node.id, isAlive(node.process) ? node.process.pid : null]));
  } catch (error) {
    // A corrupt cluster file in this directory must not stop a command that was given other addresses.
    if (error instanceof CliError) return null;
    throw error;
  }
}

/** The part of a context that needs no cluster. */
export type Terminal = Omit<CliContext, 'access' | 'timeoutMs'>;

export function openTerminal(format: Format): Terminal {
  let isOutputOpen = true;
  process.stdout.once('error', () => {
    isOutputOpen = false;
  });
  return {
    format,
    write: (output) => {
      if (isOutputOpen) process.stdout.write(output);
    },
    flush: () =>
      new Promise((resolve, reject) => {
        process.stdout.write('', (error) => (error instanceof Error ? reject(error) : resolve()));
      }),
    note: writeNote,
    ...(process.stderr.isTTY ? { progress: replaceLine } : {}),
    ...(process.stdout.isTTY && process.env['TERM'] !== 'dumb' ? { screen } : {}),
    onInterrupt: (callback) => {
      let interrupted = false;
      process.on('SIGINT', () => {
        if (interrupted) process.exit(EXIT.interrupted);
        interrupted = true;
        callback();
      });
    },
    now: () => Date.now(),
  };
}

function screen(): Screen {
  return { columns: terminalWidth() ?? Infinity, rows: process.stdout.rows || 24 };
}

function replaceLine(line: string): void {
  process.stderr.write(`\r\u001B[K${shortened(line, (process.stderr.columns || 80) - 1)}`);
}
