/** A worker's side of the channel to its supervisor: its settings, the connections of shared ports, metrics and readiness. */
import type { Socket } from 'node:net';
import { nodeId } from '../../../raft/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { listenTcp } from '../../platform/runtime/index.ts';
import type { ClusterNode } from '../cluster-node.ts';
import { refuse, USAGE } from '../node-process.ts';
import type { FromWorker, ToWorker, WorkerStart } from './messages.ts';
import { admission } from './worker-checks.ts';

const UNAVAILABLE = 69;

function send(message: FromWorker): void {
  // A send fails only if the supervisor is gone, which ends this process.
  if (process.connected) process.send?.(message, undefined, {}, () => undefined);
}

export class WorkerLink {
  readonly start: WorkerStart;
  /** Known to worker 0 only. */
  isMachineReady = false;
  log: LogSink | null = null;
  readonly #acceptors = new Map<number, Parameters<typeof listenTcp>[2]>();
  /** Confirming a connection as it arrives, not at the `confirm` behind it, saves a round trip. */
  #hasConfirmed = false;
  #ownMetrics: () => Promise<readonly MetricSample[]> = () => Promise.resolve([]);
  readonly #scrapes: ((samples: readonly MetricSample[]) => void)[] = [];

  constructor(start: WorkerStart) {
    this.start = start;
  }

  /** Stands in for `listenTcp`: the connections of a shared port come from the supervisor. */
  readonly bind: typeof listenTcp = (host, port, acceptor, warn) => {
    if (!this.start.sharedPorts.includes(port)) return listenTcp(host, port, acceptor, warn);
    this.#acceptors.set(port, acceptor);
    const close = (): Promise<void> => {
      this.#acceptors.delete(port);
      acceptor.close();
      return Promise.resolve();
    };
    return Promise.resolve({ port, close });
  };

  onOpened(node: ClusterNode, ownMetrics: () => Promise<readonly MetricSample[]>): void {
    node.onAvailability = (isAvailable): void => send({ kind: 'availability', isAvailable });
    node.onAvailability(node.serving.admission.queueClients !== 'disconnect');
    this.#ownMetrics = ownMetrics;
    send({ kind: 'opened' });
  }

  /** Tells the supervisor whether it may start the new workers. Call it once the node is ready. */
  admitWorkers(node: ClusterNode): void {
    const { machine, newWorkers } = this.start;
    if (newWorkers.length > 0) send(admission(node.image(), nodeId(machine), newWorkers));
  }

  /** Of all workers. */
  machineMetrics(): Promise<readonly MetricSample[]> {
    return new Promise((resolve) => {
      if (this.#scrapes.push(resolve) === 1) send({ kind: 'gather' });
    });
  }

  receive(message: Exclude<ToWorker, WorkerStart>, socket: Socket | undefined): void {
    switch (message.kind) {
      case 'connection': {
        const acceptor = this.#acceptors.get(message.port);
        if (acceptor === undefined) socket?.destroy();
        else if (socket !== undefined) acceptor.take(socket);
        this.#hasConfirmed = true;
        return send({ kind: 'confirmed' });
      }
      case 'confirm':
        if (!this.#hasConfirmed) send({ kind: 'confirmed' });
        this.#hasConfirmed = false;
        return;
      case 'read-metrics':
        return void this.#ownMetrics().then((samples) => send({ kind: 'metrics', samples }));
      case 'gathered':
        for (const resolve of this.#scrapes.splice(0)) resolve(message.samples);
        return;
      case 'machine':
        this.isMachineReady = message.isReady;
    }
  }
}

/** Resolves with the supervisor's first message. From here on, this process ends when the supervisor does. */
export function connectToSupervisor(): Promise<WorkerLink> {
  if (process.send === undefined)
    refuse(USAGE, 'a worker is started by its supervisor', 'use `flotilla node --workers N`');
  let link: WorkerLink | null = null;
  // Ctrl-C reaches the whole process group, and the supervisor decides the order.
  process.on('SIGINT', () => undefined);
  // No controlled shutdown: the node was killed, and its successor needs the directory and the ports now.
  process.on('disconnect', () => {
    link?.log?.log('error', 'worker exiting: its supervisor is gone');
    process.exit(UNAVAILABLE);
  });
  return new Promise((resolve) => {
    process.on('message', (message: ToWorker, socket) => {
      if (message.kind === 'start') resolve((link = new WorkerLink(message)));
      else link?.receive(message, socket as Socket | undefined);
    });
  });
}
