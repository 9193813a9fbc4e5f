/** Measures who uses a node's event loop, how long clients wait for the scheduler, and how long the node waits for a core. */
import { Scheduler } from '../../storage/index.ts';
import type { Steps } from '../../storage/index.ts';
import { Periodic } from '../platform/ports/index.ts';
import type { Ports } from '../platform/ports/index.ts';
import { clientKey, ClientLoads } from './client-loads.ts';
import type { ClientUsage } from './client-loads.ts';
import type { ConnectionRegistry } from './connections.ts';
import { EventLoopProbe } from './event-loop-probe.ts';

export interface ClientLoad extends Omit<ClientUsage, 'usedMs' | 'waitedMs'> {
  /** Its share of the event loop's time. */
  readonly loopPercent: number;
  /** The share of the time in which its average connection waited for the scheduler. */
  readonly waitPercent: number;
}

export interface NodeLoad {
  readonly windowMs: number;
  /** The mean wait of the clients' work that had to wait. */
  readonly schedulerWaitMs: number;
  /** The mean number of connections that wait for the scheduler. */
  readonly waitingConnections: number;
  /** Sends refused for overload. */
  readonly overloadRefusals: number;
  /** The share of the time in which the event loop was ready to run but had no core. Null where the host does not report it. */
  readonly coreWaitPercent: number | null;
  /** Time for which a CPU quota stopped the node's cgroup, summed over the cores. Null without a quota. */
  readonly throttledPercent: number | null;
  /** The busiest first. */
  readonly clients: ClientLoad[];
}

interface Totals {
  readonly at: number;
  readonly waits: number;
  readonly waitedMs: number;
  readonly refused: number;
  readonly coreWaitSeconds: number | null;
  readonly throttledSeconds: number | null;
}

interface Window {
  readonly start: Totals;
  readonly end: Totals;
  readonly clients: readonly ClientUsage[];
}

const WINDOW_MS = 5000;
const WINDOWS_KEPT = 12;
const CLIENTS_LISTED = 10;
/** Clients below this share of a window are not listed, so that quiet clients with changing names create no series. */
const LISTED_SHARE = 0.01;

const rounded = (value: number): number => Math.round(10 * value) / 10;

export class LoadMonitor {
  /** Its reader starts it. */
  readonly eventLoop: EventLoopProbe;
  readonly #ports: Pick<Ports, 'clock' | 'host'>;
  readonly #connections: ConnectionRegistry;
  /** Null: clients are not named. */
  readonly #clients: ClientLoads | null;
  readonly #sampling: Periodic;
  #totals: Totals;
  #windows: readonly Window[] = [];

  constructor(ports: Pick<Ports, 'clock' | 'host'>, connections: ConnectionRegistry, namesClients: boolean) {
    this.eventLoop = new EventLoopProbe(ports.clock);
    this.#ports = ports;
    this.#connections = connections;
    this.#clients = namesClients ? new ClientLoads() : null;
    this.#sampling = new Periodic(ports.clock, WINDOW_MS, () => this.#endWindow(), 'aligned');
    this.#totals = this.#readTotals();
    connections.onDeleted = (connection): void => this.#clients?.onClosed(connection);
  }

  start(): void {
    this.#sampling.start();
  }

  stop(): void {
    this.#sampling.stop();
    this.eventLoop.stop();
  }

  /** Over the last 5 s. Null until the first window has ended. */
  latest(): NodeLoad | null {
    return loadOver(this.#windows.slice(-1));
  }

  lastMinute(): NodeLoad | null {
    return loadOver(this.#windows);
  }

  *#endWindow(): Steps<void> {
    const start = this.#totals;
    // An aligned timer can fire early, and a short window says little.
    if (this.#ports.clock.now() - start.at < WINDOW_MS / 5) return;
    const usage = this.#clients === null ? [] : yield* this.#clients.endWindow(this.#connections.list());
    const end = (this.#totals = this.#readTotals());
    const clients = [...usage].filter(({ usedMs }) => usedMs >= LISTED_SHARE * (end.at - start.at));
    this.#windows = [...this.#windows, { start, end, clients }].slice(-WINDOWS_KEPT);
  }

  #readTotals(): Totals {
    const { clock, host } = this.#ports;
    const { groups, refused } = Scheduler.of(clock).stats;
    const { counts, sumMs } = groups.clients.waits;
    return {
      at: clock.now(),
      waits: counts.reduce((sum, count) => sum + count, 0),
      waitedMs: sumMs,
      refused,
      coreWaitSeconds: host.coreWaitSeconds?.() ?? null,
      throttledSeconds: host.throttledSeconds?.() ?? null,
    };
  }
}

function loadOver(windows: readonly Window[]): NodeLoad | null {
  const [start, end] = [windows[0]?.start, windows.at(-1)?.end];
  if (start === undefined || end === undefined) return null;
  const [windowMs, waitedMs] = [end.at - start.at, end.waitedMs - start.waitedMs];
  const percentOf = (from: number | null, to: number | null): number | null =>
    from === null || to === null ? null : rounded((1e5 * (to - from)) / windowMs);
  return {
    windowMs: Math.round(windowMs),
    schedulerWaitMs: rounded(waitedMs / Math.max(1, end.waits - start.waits)),
    waitingConnections: rounded(waitedMs / windowMs),
    overloadRefusals: end.refused - start.refused,
    coreWaitPercent: percentOf(start.coreWaitSeconds, end.coreWaitSeconds),
    throttledPercent: percentOf(start.throttledSeconds, end.throttledSeconds),
    clients: busiestClients(windows, windowMs),
  };
}

function busiestClients(windows: readonly Window[], windowMs: number): ClientLoad[] {
  const sums = new Map<string, ClientUsage>();
  for (const usage of windows.flatMap(({ clients }) => clients)) {
    const { connections = 0, usedMs = 0, waitedMs = 0 } = sums.get(clientKey(usage)) ?? {};
    sums.set(clientKey(usage), {
      ...usage,
      connections: Math.max(connections, usage.connections),
      usedMs: usedMs + usage.usedMs,
      waitedMs: waitedMs + usage.waitedMs,
    });
  }
  return [...sums.values()]
    .sort((left, right) => right.usedMs - left.usedMs)
    .slice(0, CLIENTS_LISTED)
    .map(({ usedMs, waitedMs, ...client }) => ({
      ...client,
      loopPercent: rounded((100 * usedMs) / windowMs),
      waitPercent: rounded((100 * waitedMs) / (client.connections * windowMs)),
    }));
}
