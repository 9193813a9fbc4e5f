/**
 * `flotilla up`: a whole cluster on this machine, one process for each node, until Ctrl-C.
 *
 * With `-o json` one line on standard output when all nodes are ready: the contract for scripts. Notes go to standard
 * error. `--detach` starts the same in the background and returns.
 */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { isHttpProtocol, MANAGEMENT, PROTOCOL_NAMES, readEnvironment } from '../../config/index.ts';
import type { ProtocolName } from '../../config/index.ts';
import { acceptStopRequests, expandHome, isAlive, nodeRandom, reservePorts } from '../../platform/runtime/index.ts';
import { VERSION } from '../../version.ts';
import { CliError, EXIT } from '../exit-code.ts';
import {
  addressOf,
  adminUrl,
  kafkaAddress,
  prepareDataDirectory,
  readLocalCluster,
  readStoppedCluster,
  rememberStarted,
} from '../local-cluster.ts';
import type { LocalCluster, LocalNode } from '../local-cluster.ts';
import { asTyped, PROGRAM, render, table } from '../output.ts';
import type { Format } from '../output.ts';
import { writeNote } from '../terminal-text.ts';
import {
  freePortsNeeded,
  plaintextPorts,
  planCluster,
  settingValue,
  usedPorts,
  workersPerNode,
} from '../up/cluster-plan.ts';
import type { FaultEndpoint, FaultPlugin } from '../../node/index.ts';
import { removeControlEndpoint, serveControl } from '../up/control.ts';
import { faultTargetNode, loadFaultPlugin, removeFaultEndpoint } from '../up/faults.ts';
import { isOwned, serveOwner } from '../up/owner.ts';
import { Supervisor } from '../up/supervisor.ts';
import { clientAccess, describeClientAccess, securityDirectoryOf } from '../certificates/secure-settings.ts';
import type { ClientAccess } from '../../client/index.ts';

export interface UpOptions {
  readonly nodes?: number;
  readonly basePort?: number;
  readonly data?: string;
  readonly temp?: boolean;
  readonly secure?: boolean;
  readonly requireTls?: boolean;
  readonly restartNodes?: boolean;
  readonly chaos?: boolean;
  readonly config?: readonly string[];
  readonly format: Format;
}

/** What scripts get. */
export interface UpLine {
  readonly clusterId: string;
  readonly bootstrap: string;
  readonly security?: ClientAccess;
  /** The ports that a secure cluster serves without TLS, if there are any. */
  readonly plaintext?: readonly string[];
  /** With `--chaos`. */
  readonly faults?: FaultEndpoint;
  /** When the last node became ready. */
  readonly controller?: number | null;
  /** From the start of the process to the readiness of all nodes. */
  readonly readyMs: number;
  readonly nodes: readonly ({
    readonly id: number;
    readonly pid: number;
    readonly kafka: string;
    readonly admin: string;
    readonly dataDir: string;
  } & Readonly<Partial<Record<FieldOf<ProtocolName>, string>>>)[];
}

type FieldOf<Name extends string> = Name extends typeof MANAGEMENT
  ? 'management'
  : Name extends `${infer Parent}.${infer Part}` | `${infer Parent}-${infer Part}`
    ? `${Parent}${Capitalize<Part>}`
    : Name;

/** `rocketmq.grpc` is listed as `rocketmqGrpc`, and `schema-registry` as `schemaRegistry`. */
function fieldOf<Name extends string>(protocol: Name): FieldOf<Name> {
  if (protocol === MANAGEMENT) return 'management' as FieldOf<Name>;
  return protocol.replace(/[.-](\w)/, (_, letter: string) => letter.toUpperCase()) as FieldOf<Name>;
}

/** `host:port`, or for an HTTP protocol a URL. */
function protocolAddress(cluster: LocalCluster, name: string, port: number): string {
  const address = addressOf(cluster, port);
  return isHttpProtocol(name) ? `${plaintextPorts(cluster).includes(name) ? 'http' : 'https'}://${address}` : address;
}

export function nodeAddresses(cluster: LocalCluster, node: LocalNode): { kafka: string; admin: string } {
  const protocols = Object.entries(node.protocolPorts ?? {}).map(
    ([name, port]) => [fieldOf(name), protocolAddress(cluster, name, port)] as const,
  );
  return { kafka: kafkaAddress(cluster, node), admin: adminUrl(cluster, node), ...Object.fromEntries(protocols) };
}

export function upLine(
  cluster: LocalCluster,
  clusterId: string,
  readyMs: number,
  pidOf: (id: number) => number,
): UpLine {
  const nodes = cluster.nodes.map((node) => ({
    id: node.id,
    pid: pidOf(node.id),
    ...nodeAddresses(cluster, node),
    dataDir: node.dataDir,
  }));
  return { clusterId, bootstrap: nodes.map(({ kafka }) => kafka).join(','), readyMs: Math.round(readyMs), nodes };
}

export function upTable(line: UpLine, controller: number | null, dataDir: string, detached: boolean): string {
  const protocols = PROTOCOL_NAMES.filter((name) => line.nodes[0]?.[fieldOf(name)] !== undefined);
  const rows = line.nodes.map(({ id, kafka, admin, pid, ...addresses }) => [
    id,
    ...(controller === null ? [] : [id === controller ? 'controller' : '']),
    kafka,
    admin,
    ...protocols.map((name) => addresses[fieldOf(name)] ?? ''),
    pid,
  ]);
  const shown = relative(process.cwd(), dataDir);
  const place = shown !== '' && !shown.startsWith('..') && !isAbsolute(shown) ? `.${sep}${shown}` : dataDir;
  return [
    `flotilla ${VERSION}: ${line.nodes.length === 1 ? 'one node' : `${line.nodes.length} nodes`} ready in ${(line.readyMs / 1000).toFixed(2)} s, data and logs in ${place}`,
    '',
    table(['node', ...(controller === null ? [] : ['role']), 'kafka', 'admin', ...protocols, 'pid'], rows),
    '',
    `bootstrap  ${line.bootstrap}`,
    `console    ${line.nodes[0]?.admin}`,
    '',
    ...(line.security === undefined ? [] : describeClientAccess(line.security)),
    'try:',
    `  ${PROGRAM} topic create orders`,
    `  ${process.platform === 'win32' ? 'echo hello' : 'seq 1000'} | ${PROGRAM} produce orders`,
    `  ${PROGRAM} consume orders --from beginning`,
    `  ${PROGRAM} cluster status`,
    ...(line.faults === undefined ? [] : [`  ${PROGRAM} fault --help`]),
    '',
    detached ? `\`${PROGRAM} down\` stops it.` : 'Ctrl-C stops all nodes.',
  ].join('\n');
}

export function warnAboutPlaintext({ plaintext }: UpLine): void {
  if (plaintext === undefined) return;
  const ports = plaintext.join(', ');
  writeNote(`flotilla: warning: these ports accept plain text: ${ports}; --require-tls turns TLS on for all ports`);
}

async function plan(options: UpOptions, dataDir: string, before: LocalCluster | null): Promise<LocalCluster> {
  const count = freePortsNeeded(
    { nodes: options.nodes, basePort: options.basePort, settings: options.config ?? [] },
    before,
  );
  const workers = workersPerNode([...(before?.settings ?? []), ...(options.config ?? [])]);
  if (workers > 1 && options.chaos === true)
    throw new CliError(
      EXIT.usage,
      '--chaos cannot inject faults into a node with several workers',
      'omit --chaos or --workers',
    );
  const free = count > 0 ? (await reservePorts(count, '127.0.0.1', nodeRandom(), workers)).ports : [];
  return planCluster(
    {
      nodes: options.nodes,
      basePort: options.basePort,
      dataDir,
      temporary: options.temp === true,
      settings: options.config ?? [],
      freePorts: free,
      secure: options.secure,
      requireTls: options.requireTls,
    },
    before,
  );
}

/** Resolves to the exit code when the cluster has ended. */
export async function up(options: UpOptions): Promise<number> {
  if (options.temp !== true) return upIn(resolve(expandHome(options.data ?? 'flotilla-data')), options);
  if (options.data !== undefined) throw new CliError(EXIT.usage, '--data and --temp cannot be used together');
  const dataDir = mkdtempSync(join(tmpdir(), 'flotilla-'));
  try {
    return await upIn(dataDir, options);
  } finally {
    // On Windows, files stay open for a moment after their process has exited.
    await rm(dataDir, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** What is different from what the user may expect of a cluster that has grown. */
export function restartNotes(before: LocalCluster | null, now: LocalCluster, wanted?: number): readonly string[] {
  if (before === null) return [];
  const { length } = now.nodes;
  const moved = now.nodes.filter((node, at) => {
    const ports = usedPorts(now, [node]);
    return usedPorts(before, before.nodes.slice(at, at + 1)).some((port) => !ports.includes(port));
  });
  return [
    ...((wanted ?? length) < length
      ? [`--nodes is ${wanted}, but the cluster has grown: all ${length} nodes start`]
      : []),
    // If a founder has moved too, the user asked for it.
    ...(moved.every(({ added }) => added === true) ? moved : []).map(
      ({ id }) => `node ${id} has moved to a free port, because another process uses one of its ports`,
    ),
  ];
}

/** It must be called before the start, which writes the missing file. */
export async function passwordNotes(dataDir: string, before: LocalCluster | null): Promise<readonly string[]> {
  return before?.secure === true ? (await import('../up/secure-cluster.ts')).securityNotes(dataDir) : [];
}

async function upIn(dataDir: string, options: UpOptions): Promise<number> {
  const before = readStoppedCluster(dataDir);
  const planned = await plan(options, dataDir, before);
  const hasGrown = planned.nodes.some(({ added }) => added === true);
  const cluster = hasGrown ? await (await import('../up/added-node.ts')).withUsablePorts(planned) : planned;
  const notes = [...restartNotes(before, cluster, options.nodes), ...(await passwordNotes(dataDir, before))];
  const note = (line: string): void => writeNote(`flotilla: ${asTyped(line)}`);
  for (const text of [...readEnvironment(process.env).warnings, ...notes]) note(text);
  prepareDataDirectory(dataDir);
  if (cluster.secure === true) await (await import('../up/secure-cluster.ts')).writeSecurityFiles(dataDir, cluster);
  removeFaultEndpoint(dataDir);
  removeControlEndpoint(dataDir);
  const faults: FaultPlugin | undefined =
    options.chaos === true ? await startFaults(dataDir, cluster, (id) => supervisor.startNode(id)) : undefined;
  const supervisor = new Supervisor({ dataDir, cluster, restart: options.restartNodes === true, note, faults });
  try {
    return await supervise({ dataDir, cluster, supervisor, faults, note }, options);
  } finally {
    faults?.close();
    removeFaultEndpoint(dataDir);
    removeControlEndpoint(dataDir);
  }
}

function startFaults(
  dataDir: string,
  cluster: LocalCluster,
  startNode: (id: number) => Promise<void>,
): Promise<FaultPlugin> {
  return loadFaultPlugin({
    dataDir,
    host: cluster.host,
    nodes: cluster.nodes.map((node) => faultTargetNode(cluster, node)),
    security: cluster.secure === true ? clientAccess(securityDirectoryOf(dataDir)) : null,
    setting: (key) => settingValue(cluster.settings, key),
    startNode,
  });
}

interface Running {
  readonly dataDir: string;
  readonly cluster: LocalCluster;
  readonly supervisor: Supervisor;
  readonly faults: FaultPlugin | undefined;
  readonly note: (line: string) => void;
}

async function supervise(running: Running, options: UpOptions): Promise<number> {
  const { dataDir, cluster, supervisor, faults } = running;
  acceptStopRequests();
  const ended = endOnSignals(running);
  if (await supervisor.start()) {
    await serveControl(dataDir, (order) => supervisor.perform(order));
    watchForRemovals(running);
    // Commands typed here do not mean the cluster of a test that runs.
    if (!isOwned()) rememberStarted(process.cwd(), dataDir);
    const plaintext = cluster.secure === true ? plaintextPorts(cluster) : [];
    const line = {
      ...upLine(cluster, supervisor.clusterId, performance.now(), (id) => supervisor.pidOf(id)),
      controller: supervisor.controller,
      ...(cluster.secure === true && { security: clientAccess(securityDirectoryOf(dataDir)) }),
      ...(plaintext.length > 0 && { plaintext }),
      ...(faults !== undefined && { faults: faults.endpoint }),
    };
    warnAboutPlaintext(line);
    process.stdout.write(
      await render({ value: line, table: () => upTable(line, supervisor.controller, dataDir, false) }, options.format),
    );
  }
  return ended;
}

const REMOVAL_CHECK_MS = 2000;

/** A node can also be unregistered from another directory, or by another client. */
function watchForRemovals(running: Running): void {
  const { dataDir, note } = running;
  const check = async (): Promise<void> => {
    const hasStoppedAddition = readLocalCluster(dataDir)?.nodes.some((node) => node.added && !isAlive(node.process));
    if (hasStoppedAddition === true) await (await import('../up/removed-nodes.ts')).forgetUnregistered(dataDir, note);
    watchForRemovals(running);
  };
  const giveUp = (error: unknown): void => note(`no longer checking for unregistered nodes: ${String(error)}`);
  setTimeout(() => void check().catch(giveUp), REMOVAL_CHECK_MS).unref();
}

/** npm forwards signals, so one that is sent to the process group, such as Ctrl-C, arrives twice. */
const FORWARDED_SIGNAL_MS = 1000;

/** The first signal, or the end of the owner, asks all nodes to shut down; a second signal ends them at once. */
function endOnSignals({ supervisor, faults, note, cluster }: Running): Promise<number> {
  return new Promise((resolve, reject) => {
    let isStopping = false;
    const stop = (): void => {
      if (isStopping) return;
      isStopping = true;
      supervisor.stop().then(() => resolve(EXIT.ok), reject);
    };
    let ignoreUntil = 0;
    const onSignal = (): void => {
      if (performance.now() < ignoreUntil) return;
      if (isStopping) return supervisor.kill();
      if (process.env['npm_lifecycle_event'] !== undefined) ignoreUntil = performance.now() + FORWARDED_SIGNAL_MS;
      note('stopping all nodes; press Ctrl-C again to kill them');
      stop();
    };
    serveOwner(supervisor, faults, () => {
      stop();
      // Nobody will read what an orderly end would write.
      if (cluster.temporary) supervisor.kill();
    });
    process.on('SIGINT', onSignal);
    process.on('SIGTERM', onSignal);
    // A terminal that closes can send it twice.
    process.on('SIGHUP', stop);
  });
}
