/** The supervisor's process: settles the worker count, listens on the shared ports, and spawns the workers. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { autoWorkerCount, isHttpProtocol, memoryBudget, workerDirectory } from '../../config/index.ts';
import { workerNodeId, workerProblems, workerSettings } from '../../config/index.ts';
import type { NodeConfig, ReadSettings, WorkerPlan } from '../../config/index.ts';
import { ListenError } from '../../platform/ports/index.ts';
import type { Listener } from '../../platform/ports/index.ts';
import { endChild, listenTcp, usableCores } from '../../platform/runtime/index.ts';
import { listenRefusal } from '../listen-refusal.ts';
import { CONFIG, refuse, report, shutdownOnSignals } from '../node-process.ts';
import { STOP_ALL } from '../node-report.ts';
import type { RealPorts } from '../real-ports.ts';
import { existingWorkers } from './existing-workers.ts';
import { WORKER_FLAG } from './messages.ts';
import type { FromWorker, WorkerStart } from './messages.ts';
import { Supervisor } from './supervisor.ts';
import type { WorkerEvents, WorkerProcess } from './supervisor.ts';
import { refuseRemoval } from './worker-checks.ts';

export interface Machine {
  readonly read: ReadSettings;
  readonly config: NodeConfig;
  readonly real: RealPorts;
}

export interface MachinePlan extends WorkerPlan {
  readonly newWorkers: readonly number[];
}

/** For test clusters: the program that workers run instead of the production one. */
export interface WorkerHooks {
  readonly program: string;
  readonly onSpawn: (child: ChildProcess) => void;
}

/** Ends the process if the configuration or the data directory does not allow the count. */
export async function planWorkers({ read, config, real }: Machine): Promise<MachinePlan> {
  const { ports } = real;
  const found = await existingWorkers(ports.disk, config.dataDirectory);
  if ('kind' in found) return refuse(found.exitCode, found.message, found.next, real);
  const existing = 1 + Math.max(0, ...found);
  const memoryBytes = memoryBudget(config, ports.host).total;
  let count = Number(read.settings.workers);
  if (read.settings.workers === 'auto') {
    const machine = { cores: usableCores(), memoryBytes, existing };
    count = autoWorkerCount(config, machine);
    ports.log.log('info', 'worker count chosen', { workers: count, ...machine });
  }
  const problems = count > 1 ? workerProblems(read, config, { count, memoryBytes }) : [];
  if (problems.length > 0) refuse(CONFIG, `bad configuration:\n  ${problems.join('\n  ')}`, '', real);
  for (const worker of found.filter((each) => each >= count)) {
    const refusal = await refuseRemoval(config, ports, worker, existing);
    if (refusal !== null) refuse(refusal.exitCode, refusal.message, refusal.next, real);
    const [node, directory] = [workerNodeId(config.node, worker), workerDirectory(config.dataDirectory, worker)];
    const next = `run \`flotilla node unregister ${node}\` and delete ${directory}`;
    ports.log.log('warn', 'a drained worker is not started', { worker, next });
  }
  const newWorkers = Array.from({ length: count - 1 }, (_, at) => at + 1).filter((worker) => !found.includes(worker));
  return { count, memoryBytes, newWorkers };
}

/** Beside this code in the bundle; in the compiled tree, the entry that the bundle is made from. */
function workerScript(): string {
  const bundled = join(import.meta.dirname, 'node.js');
  return existsSync(bundled) ? bundled : join(import.meta.dirname, '../entry/index.js');
}

/** The settings go over IPC: they may hold a password, and a restarted worker must not see a file that was edited since. */
function spawnWorker(
  start: WorkerStart,
  { onMessage, onExit }: WorkerEvents,
  hooks?: WorkerHooks,
): WorkerProcess<Socket> {
  const child = spawn(process.execPath, [...process.execArgv, hooks?.program ?? workerScript(), WORKER_FLAG], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    serialization: 'advanced',
    windowsHide: true,
  });
  // Also ends a worker that is paused or busy, and would not notice that its supervisor is gone.
  const killAtExit = (): void => void child.kill('SIGKILL');
  process.setMaxListeners(process.getMaxListeners() + 1).on('exit', killAtExit);
  let spawnError: string | null = null;
  child.on('error', (error) => (spawnError ??= child.pid === undefined ? error.message : null));
  child.on('message', (message) => onMessage(message as FromWorker));
  child.on('close', (code, signal) => {
    process.off('exit', killAtExit).setMaxListeners(process.getMaxListeners() - 1);
    onExit(spawnError ?? signal ?? code ?? 0);
  });
  const worker: WorkerProcess<Socket> = {
    pid: child.pid,
    // A send fails only if the worker has exited, which `close` reports.
    send: (message, socket) =>
      void (child.connected && child.send(message, socket, { keepOpen: true }, () => undefined)),
    kill: (signal) => endChild(child, signal),
  };
  worker.send(start);
  hooks?.onSpawn(child);
  return worker;
}

async function listenShared(
  { name, host, port }: NodeConfig['protocols'][number],
  supervisor: Supervisor<Socket>,
  real: RealPorts,
): Promise<Listener> {
  const take = (socket: Socket): void => {
    socket.on('error', () => socket.destroy());
    supervisor.connections.accept(port, socket);
  };
  try {
    // Paused, so that every byte is left for the worker.
    return await listenTcp(
      host,
      port,
      { take, close: () => undefined },
      (line) => real.ports.log.log('warn', line),
      true,
    );
  } catch (error) {
    if (!(error instanceof ListenError)) throw error;
    const { message, next } = listenRefusal(error, `${name}.port`);
    return refuse(CONFIG, message, next, real);
  }
}

/** Runs until the process exits. `stay`: also after the parent has gone. */
export async function superviseWorkers(
  { read, config, real }: Machine,
  plan: MachinePlan,
  stay: boolean,
  hooks?: WorkerHooks,
): Promise<void> {
  const shared = config.protocols.filter(({ name }) => !isHttpProtocol(name));
  const nodes = Array.from({ length: plan.count }, (_, worker) => workerNodeId(config.node, worker));
  const workers = { nodes, key: randomUUID() };
  const common = { kind: 'start', machine: config.node, workers, sharedPorts: shared.map(({ port }) => port) } as const;
  const supervisor = new Supervisor<Socket>({
    ...plan,
    connectionsMax: config.limits.connectionsMax,
    controlledShutdown: config.timing.controlledShutdown,
    clock: real.ports.clock,
    log: real.ports.log,
    spawn: (worker, newWorkers, events) =>
      spawnWorker({ ...common, worker, newWorkers, read: workerSettings(read, config, plan, worker) }, events, hooks),
    report,
  });
  const listeners: Listener[] = [];
  for (const protocol of shared) listeners.push(await listenShared(protocol, supervisor, real));
  // Timers of the clock keep no process alive, and all workers may be waiting for their restart.
  setInterval(() => undefined, 1 << 30);
  const ended = supervisor.ended.then((failure) => {
    if (failure !== null) refuse(failure.exitCode, failure.message, failure.next, real);
  });
  shutdownOnSignals(
    real,
    stay,
    () => supervisor.stop(STOP_ALL),
    async () => {
      supervisor.stop('SIGTERM');
      await Promise.all([...listeners.map((listener) => listener.close()), ended]);
    },
  );
  supervisor.start();
  await ended;
}
