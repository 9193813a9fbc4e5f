/**
 * The process of one node: what `flotilla up` starts three times and `flotilla node` runs.
 *
 *   node.js [--config FILE | --config key=value | -X key=value]… [--stay]
 *   FLOTILLA_* variables lie between file and flags
 *
 * Started by `up` it has an IPC channel: it reports `ready`, `refused` and warnings there, leaves Ctrl-C to its parent,
 * and shuts down when the parent is gone (`--stay`: lives on). A new node loads winston after that, and yaml is loaded only for
 * a file. Ends with 0 after SIGTERM, 64 for bad usage, 78 for configuration and environment, 65 for data.
 *
 * With `workers` above 1 it becomes the supervisor (`workers/`), and each worker is `node.js --worker`.
 */
import { existsSync } from 'node:fs';
import { millis, nodeId } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { logsPath, WORKERS_DIRECTORY } from '../../storage/index.ts';
import {
  isHttpProtocol,
  MANAGEMENT,
  memoryBudget,
  nodeConfig,
  openListeners,
  readEnvironment,
  readSettings,
  segmentFilesMax,
} from '../config/index.ts';
import type { NodeConfig, ReadSettings, Settings } from '../config/index.ts';
import { ListenError } from '../platform/ports/index.ts';
import type { HttpAnswerer, Listener, LogFields, LogLevel, LogSink, Ports } from '../platform/ports/index.ts';
import {
  absolutePath,
  acceptStopRequests,
  keepHeapRoom,
  NodeHttp,
  openFileLimit,
  processHeap,
  loadHttp2,
  loadTls,
  readPackageFile,
  readPropertiesFile,
  readPassword,
  readYamlFile,
  watchDescriptors,
} from '../platform/runtime/index.ts';
import { persistRebalances } from '../coordinators/groups/index.ts';
import { httpPorts } from './admin-port.ts';
import { listenRefusal } from './listen-refusal.ts';
import { CONFIG, DATA, exitOnEarlySignals, refuse, report, shutdownOnSignals, USAGE } from './node-process.ts';
import { realPorts } from './real-ports.ts';
import type { RealPorts } from './real-ports.ts';
import { DAMAGE_ADVICE, startNode } from './start-node.ts';
import type { RunningNode } from './start-node.ts';
import { tellOtherVoters, tellWaiting } from './tell-voters.ts';
import { WORKER_FLAG } from './workers/messages.ts';
import type { WorkerHooks } from './workers/supervisor-main.ts';
import type { WorkerLink } from './workers/worker-main.ts';
import type { NodeTls } from '../platform/runtime/index.ts';

export { WORKER_FLAG };

/** What a node of a test cluster does differently. The production entry, `entry/index.ts`, passes none. */
export interface NodeHooks {
  readonly config?: (config: NodeConfig) => NodeConfig;
  readonly http?: (answer: HttpAnswerer) => HttpAnswerer;
  /** Returns the ports to use instead of the real ones. */
  readonly ports?: (real: Ports, config: NodeConfig) => Ports;
  /** Called when the Kafka and peer listeners are open. */
  readonly onStarted?: (running: RunningNode) => void;
  readonly workers?: WorkerHooks;
  /** For the console's chaos panel. */
  readonly faultController?: { readonly url: string; readonly token: string } | undefined;
}

const WAITING_TOLD_MS = 5000;
const AFTER_START = millis(200);

interface Arguments {
  readonly files: readonly string[];
  readonly flags: readonly string[];
  /** The parent may go. */
  readonly stay: boolean;
}

function readArguments(all: readonly string[]): Arguments {
  const stay = all.at(-1) === '--stay';
  const args = stay ? all.slice(0, -1) : all;
  const flags: string[] = [];
  const files: string[] = [];
  for (let at = 0; at < args.length; at += 2) {
    const name = args[at];
    const value = args[at + 1];
    if ((name !== '-X' && name !== '--config') || value === undefined) {
      refuse(USAGE, `unexpected ${name ?? ''}`, 'usage: flotilla node [--config FILE] [-X key=value]…');
    }
    if (name === '-X' || /^[a-z][a-z0-9.]*=/.test(value)) flags.push(value);
    else files.push(value);
  }
  return { files, flags, stay };
}

interface Configured {
  readonly config: NodeConfig;
  readonly settings: Settings;
  readonly warnings: readonly string[];
}

async function readConfiguration({ files, flags }: Arguments): Promise<ReadSettings> {
  const parsed = (
    await Promise.all(
      files.map((name) => (/\.properties$/i.test(name) ? readPropertiesFile(name) : readYamlFile(name))),
    )
  ).map((file) => ('problem' in file ? refuse(CONFIG, file.problem, '') : file));
  const read = readSettings({ file: parsed, environment: process.env, flags });
  if (read.kind === 'invalid')
    return refuse(
      CONFIG,
      `bad configuration:\n  ${read.problems.join('\n  ')}`,
      'list all settings with `flotilla config describe`',
    );
  return { ...read, settings: await withBootstrapPassword(read.settings) };
}

/** Tests of real nodes make sizes small with `FLOTILLA_TEST_THRESHOLDS=tierChunk=65536,tierCheckMs=500`. See `Thresholds`. */
function testThresholds(): Pick<NodeConfig, 'thresholds'> {
  const pairs = process.env['FLOTILLA_TEST_THRESHOLDS']?.split(',');
  if (pairs === undefined) return {};
  const invalid = pairs.find((pair) => !/^\w+=[1-9]\d*$/.test(pair));
  if (invalid !== undefined) return refuse(CONFIG, `FLOTILLA_TEST_THRESHOLDS has "${invalid}"`, 'write NAME=NUMBER');
  return {
    thresholds: Object.fromEntries(pairs.map((pair) => pair.split('=')).map(([name, value]) => [name, Number(value)])),
  };
}

function configure(read: ReadSettings): Configured {
  const made = nodeConfig(read);
  if (made.kind === 'invalid') return refuse(CONFIG, `bad configuration:\n  ${made.problems.join('\n  ')}`, '');
  const dataDirectory = absolutePath(made.config.dataDirectory);
  const limits = { ...made.config.limits, openFilesMax: segmentFilesMax(made.config.limits, openFileLimit()) };
  return {
    config: { ...made.config, ...testThresholds(), dataDirectory, limits },
    settings: read.settings,
    warnings: read.warnings,
  };
}

/** Null when no port uses TLS. */
async function openTls({ config, settings }: Configured, real: RealPorts): Promise<NodeTls | null> {
  const policies = [...config.listeners, config.peer, config.admin, ...config.protocols].flatMap(
    ({ tls }) => tls ?? [],
  );
  if (policies.length === 0) {
    if (settings['ssl.certificate.location'] !== null)
      real.ports.log.log(
        'warn',
        'a certificate is configured, but no port uses TLS: see security.protocol, peer.tls and admin.tls',
      );
    return null;
  }
  const { NodeTls, TlsFileError } = await loadTls();
  const tls = new NodeTls(real.network, real.ports.log);
  try {
    for (const policy of policies) await tls.load(policy);
    return tls;
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    return refuse(CONFIG, error.message, 'see docs/operate/tls.md', real);
  }
}

async function withBootstrapPassword(settings: Settings): Promise<Settings> {
  const path = settings['bootstrap.password.file'];
  if (typeof path !== 'string') return settings;
  if (settings['bootstrap.password'] !== null)
    refuse(CONFIG, 'both bootstrap.password and bootstrap.password.file are set', 'remove one of them');
  const read = await readPassword(absolutePath(path));
  if ('problem' in read) return refuse(CONFIG, `cannot use bootstrap.password.file ${path}: ${read.problem}`, '');
  return { ...settings, 'bootstrap.password': read.password };
}

function logAdjustments({ config, settings, warnings }: Configured, log: LogSink): void {
  for (const detail of warnings) log.log('warn', 'unused Kafka settings', { detail });
  for (const detail of openListeners(new Map(config.settings.map(({ key, value }) => [key, value]))))
    log.log('warn', 'listener is open to the network', { detail });
  for (const detail of readEnvironment(process.env).warnings)
    log.log('warn', 'unused environment variable', { detail });
  const [configured, effective] = [Number(settings['open.files.max']), config.limits.openFilesMax];
  if (effective < configured)
    log.log('info', 'open.files.max reduced to fit the file descriptor limit (ulimit -n)', { configured, effective });
}

/** Passes warnings and errors on to the parent as well. */
class ReportingLog implements LogSink {
  readonly #sink: LogSink;
  readonly #fields: LogFields;

  constructor(sink: LogSink, fields: LogFields) {
    this.#sink = sink;
    this.#fields = fields;
  }

  get threshold(): LogSink['threshold'] {
    return this.#sink.threshold;
  }

  log(level: LogLevel, message: string, fields?: LogFields): void {
    this.#sink.log(level, message, fields);
    if (level === 'error' || level === 'warn')
      report({ kind: 'log', level, message, fields: { ...this.#fields, ...fields } });
  }

  child(fields: LogFields): LogSink {
    return new ReportingLog(this.#sink.child(fields), { ...this.#fields, ...fields });
  }
}

function openPorts({ settings }: Configured, link: WorkerLink | null): RealPorts {
  const level = settings['log.level'];
  const format = settings['log.format'];
  const real = realPorts(
    {
      level: level === 'error' || level === 'warn' || level === 'debug' ? level : 'info',
      format: format === 'human' || format === 'json' ? format : 'auto',
    },
    link === null ? undefined : { index: link.start.worker, bind: link.bind },
    settings['fetch.zero.copy.enable'] === true,
  );
  const fields = link === null ? {} : { worker: link.start.worker };
  const log = process.send === undefined ? real.ports.log : new ReportingLog(real.ports.log, fields);
  watchDescriptors(real.ports.clock, log);
  return { ...real, ports: { ...real.ports, log } };
}

/** @param name of the port, in its settings */
async function openHttp(
  { real, tls, running }: { readonly real: RealPorts; readonly tls: NodeTls | null; readonly running: RunningNode },
  name: string,
  port: NodeConfig['admin'],
  answer: HttpAnswerer,
): Promise<Listener> {
  const http = new NodeHttp(undefined, port.tls === null ? {} : tls?.security(port.tls));
  try {
    return await http.listen(port.host, port.port, answer);
  } catch (error) {
    if (!(error instanceof ListenError)) throw error;
    await running.stop();
    const { message, next } = listenRefusal(error, `${name}.port`);
    return refuse(CONFIG, message, next, real);
  }
}

/** Says whom the start waits for, until it has ended; then, whether it counted on other voters than there are. */
async function watchVoters({ node, ready }: RunningNode, { voters: configured, node: self }: NodeConfig, log: LogSink) {
  const isReached = (voter: NodeId): boolean => voter === self || node.transport.status(voter)?.connected === true;
  const timer = setInterval(() => {
    if (node.metadataLeader === null) tellWaiting(configured, isReached, log, node.transport.joinRefusal);
  }, WAITING_TOLD_MS);
  await ready;
  clearInterval(timer);
  const assigned = node.image().assignedVoters.map((voter) => ({ node: voter }));
  if (node.options.config.join.length === 0) tellOtherVoters(configured, assigned, log);
}

/**
 * Waits a moment: winston takes 40 ms, and the machine's other nodes may need this node, or its core, to become ready.
 * Other flags of V8 make it refuse the code that node keeps compiled, so they come last.
 */
function afterStart(config: NodeConfig, real: RealPorts): void {
  const { clock, host, log } = real.ports;
  clock.setTimer(
    AFTER_START,
    () =>
      void real.log.load().then(() => keepHeapRoom(memoryBudget(config, host), real.network, clock, processHeap(log))),
  );
}

/** Which code a start has run. The code cache is made again until it covers each of them. */
type StartPath = 'alone' | 'controller' | 'broker' | 'supervisor';

export async function runNode(hooks: NodeHooks = {}): Promise<StartPath> {
  acceptStopRequests();
  exitOnEarlySignals();
  if (process.argv[2] === WORKER_FLAG) return runWorker(hooks);
  const given = readArguments(process.argv.slice(2));
  const read = await readConfiguration(given);
  const own = configure(read);
  const config = hooks.config?.(own.config) ?? own.config;
  const configured = { ...own, config };
  const real = openPorts(configured, null);
  logAdjustments(configured, real.ports.log);
  if (read.settings.workers !== 1 || existsSync(`${config.dataDirectory}/${WORKERS_DIRECTORY}`)) {
    const { planWorkers, superviseWorkers } = await import('./workers/supervisor-main.ts');
    const plan = await planWorkers({ read, config, real });
    if (plan.count > 1)
      return superviseWorkers({ read, config, real }, plan, given.stay, hooks.workers).then(() => 'supervisor');
  }
  return serve(configured, real, { hooks, stay: given.stay, link: null });
}

async function runWorker(hooks: NodeHooks): Promise<StartPath> {
  const link = await (await import('./workers/worker-main.ts')).connectToSupervisor();
  const own = configure(link.start.read);
  const { machine, workers } = link.start;
  const configured = { ...own, config: { ...own.config, machine: nodeId(machine), workers } };
  const real = openPorts(configured, link);
  link.log = real.ports.log;
  return serve(configured, real, { hooks, stay: false, link });
}

interface Role {
  readonly hooks: NodeHooks;
  readonly stay: boolean;
  /** Null: the node has no supervisor. */
  readonly link: WorkerLink | null;
}

/** Worker 0 serves the HTTP protocols, whose sessions and rates live in one process. Its admin port speaks for all workers. */
async function openHttpPorts(
  served: Parameters<typeof openHttp>[0],
  { hooks, link }: Role,
  log: LogSink,
): Promise<readonly Listener[]> {
  const { node } = served.running;
  const { config } = node.options;
  const isFirst = config.machine === config.node;
  const machine = isFirst ? link : null;
  const { admin, management, schemaRegistry, ownMetrics } = httpPorts(node, {
    isReady: () => machine?.isMachineReady !== false,
    machineMetrics: machine?.machineMetrics.bind(machine),
    openFileLimit,
    faultController: hooks.faultController ?? null,
    loadApi: () => import('../protocols/http/api/index.ts'),
    readConsoleFile: (name) => readPackageFile(`console/${name}`, log),
  });
  const listeners = [await openHttp(served, 'admin', config.admin, hooks.http?.(admin) ?? admin)];
  for (const port of config.protocols.filter(({ name }) => isFirst && isHttpProtocol(name)))
    listeners.push(await openHttp(served, port.name, port, port.name === MANAGEMENT ? management : schemaRegistry));
  link?.onOpened(node, ownMetrics);
  return listeners;
}

async function serve(configured: Configured, real: RealPorts, role: Role): Promise<StartPath> {
  const { config } = configured;
  const { hooks, stay, link } = role;
  const tls = await openTls(configured, real);
  const ports = hooks.ports?.(real.ports, config) ?? real.ports;
  const servesGrpc = config.protocols.some(({ name }) => name === 'rocketmq.grpc');
  const http2 = servesGrpc ? new (await loadHttp2()).NodeHttp2() : null;
  // A restarted node rejoins in-sync sets as soon as it serves, and a pause would then delay their writes.
  if (existsSync(logsPath(config.dataDirectory))) await real.log.load();
  const started = await startNode(config, { ...ports, ...(tls && { tls }), ...(http2 && { http2 }) });
  if (started.kind === 'refused') return refuse(started.exitCode, started.message, started.next, real);
  const { running } = started;
  running.node.onElected = (term) => report({ kind: 'elected', node: config.node, term });
  hooks.onStarted?.(running);
  const saveRebalances = persistRebalances(running.node.coordinators.groups.rebalances, config.dataDirectory, ports);
  const listeners = await openHttpPorts({ real, tls, running }, role, ports.log);
  shutdownOnSignals(
    real,
    stay,
    () => running.node.lifecycle.stop(),
    async () => {
      await Promise.all([saveRebalances(), running.stop()]);
      await Promise.all(listeners.map((listener) => listener.close()));
    },
  );
  void running.ended.then((end) => {
    if (end.kind === 'insecure') refuse(CONFIG, end.message, 'see docs/operate/security.md', real);
    if (end.kind === 'claimed') refuse(DATA, end.message, end.next, real);
    const message =
      end.kind === 'damaged' ? `damaged data: ${end.reason}` : `another process has registered as node ${config.node}`;
    const next = end.kind === 'damaged' ? DAMAGE_ADVICE : 'give each node its own node.id';
    refuse(end.kind === 'damaged' ? DATA : CONFIG, message, next, real);
  });
  await watchVoters(running, config, real.ports.log);
  report({
    kind: 'ready',
    clusterId: running.node.image().clusterId ?? '',
    controller: running.node.metadataLeader,
    kafkaPort: running.node.kafkaPort,
    adminPort: listeners[0]?.port ?? 0,
  });
  link?.admitWorkers(running.node);
  afterStart(config, real);
  if (config.voters.length === 1) return 'alone';
  return running.node.metadataLeader === config.node ? 'controller' : 'broker';
}
