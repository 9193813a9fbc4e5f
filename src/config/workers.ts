/**
 * Derives the settings of each worker from one configuration. A worker is a node, and worker 0 is the configured one.
 *
 *   worker k:  node.id + 1000 k     <data.dir>/workers/k     Kafka, peer and admin ports + k × worker.port.step
 */
import { nodeId } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { WORKERS_DIRECTORY } from '../../storage/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import type { NodeConfig } from './node-config.ts';
import type { ReadSettings } from './read-settings.ts';
import type { SettingValue } from './setting.ts';
import { SETTINGS } from './settings.ts';
import type { SettingKey } from './settings.ts';

const ID_STEP = 1000;
const PORT_MAX = 65_535;
/** `auto` leaves each worker this much. */
const AUTO_BYTES = 512 << 20;
/** A node has at most 256 peers. */
export const CLUSTER_NODES_MAX = 257;

const PORT_KEYS = ['kafka', 'peer', 'admin'].flatMap((name) => [
  `${name}.port`,
  `advertised.${name}.port`,
]) as readonly SettingKey[];
/** If set, these are sizes for the whole machine, like the budget that they belong to. */
const BUFFER_KEYS = ['queued.max.request.bytes', 'queued.responses.max.bytes', 'tail.max.bytes'] as const;

export interface WorkerPlan {
  readonly count: number;
  /** The budget of the whole machine. */
  readonly memoryBytes: number;
}

export function workerNodeId(machine: number, worker: number): NodeId {
  return nodeId(machine + worker * ID_STEP);
}

export function workerDirectory(dataDirectory: string, worker: number): string {
  return worker === 0 ? dataDirectory : `${dataDirectory}/${WORKERS_DIRECTORY}/${worker}`;
}

/** What `workers: auto` means. `existing` is the count that the data directory was used with. */
export function autoWorkerCount(
  { voters }: Pick<NodeConfig, 'voters'>,
  machine: { readonly cores: number; readonly memoryBytes: number; readonly existing: number },
): number {
  const limits = [machine.cores, machine.memoryBytes / AUTO_BYTES, CLUSTER_NODES_MAX / voters.length];
  return Math.max(1, machine.existing, Math.floor(Math.min(...limits, SETTINGS.workers.kind.most)));
}

/** `config` is what `read` gave, with an absolute data directory. */
export function workerSettings(read: ReadSettings, config: NodeConfig, plan: WorkerPlan, worker: number): ReadSettings {
  const { settings, places } = read;
  const offset = worker * Number(settings['worker.port.step']);
  const changes = new Map<SettingKey, SettingValue>([
    ['workers', plan.count],
    ['node.id', workerNodeId(config.node, worker)],
    ['data.dir', workerDirectory(config.dataDirectory, worker)],
    ['memory.budget.bytes', Math.floor(plan.memoryBytes / plan.count)],
  ]);
  for (const key of BUFFER_KEYS)
    if (places.has(key))
      changes.set(key, Math.max(SETTINGS[key].kind.least, Math.floor(Number(settings[key]) / plan.count)));
  for (const key of PORT_KEYS) {
    const isReplaced = key === 'kafka.port' && settings.listeners !== null && !places.has(key);
    if (settings[key] !== null && !isReplaced) changes.set(key, Number(settings[key]) + offset);
  }
  const moved = (listener: string): string => listener.replace(/\d+$/, (port) => String(Number(port) + offset));
  for (const key of ['listeners', 'advertised.listeners'] as const)
    if (settings[key] !== null) changes.set(key, (settings[key] as readonly string[]).map(moved));
  if (worker > 0) {
    // The configured voters and `join` addresses may be long gone. Worker 0 knows the present ones from its log.
    const first = formatAddress(config.peer.advertised);
    changes.set('join', [...new Set([first, ...config.join.map(formatAddress)])]);
    if (settings.voters === null && settings.join === null) changes.set('voters', [`${config.node}@${first}`]);
  }
  const changed = [...changes].filter(([key, value]) => String(value) !== String(settings[key]));
  return {
    ...read,
    settings: { ...settings, ...Object.fromEntries(changed) },
    places: new Map([...places, ...changed.map(([key]) => [key, `worker ${worker} of ${plan.count}`] as const)]),
  };
}

/** Why this configuration cannot run with so many workers. */
export function workerProblems(read: ReadSettings, config: NodeConfig, { count, memoryBytes }: WorkerPlan): string[] {
  const problems = portProblems(config, count, Number(read.settings['worker.port.step']));
  const { least } = SETTINGS['memory.budget.bytes'].kind;
  if (memoryBytes < count * least)
    problems.push(
      `${count} workers need a memory budget of ${(count * least) / 2 ** 20} MiB, but it is ${Math.floor(memoryBytes / 2 ** 20)} MiB: ` +
        'raise memory.budget.bytes or the memory limit, or use fewer workers',
    );
  if (config.node + (count - 1) * ID_STEP > SETTINGS['node.id'].kind.most)
    problems.push(`node.id ${config.node} is too high for ${count} workers, whose ids are ${ID_STEP} apart`);
  for (const { node } of config.voters) {
    const worker = (node - config.node) / ID_STEP;
    if (Number.isInteger(worker) && worker > 0 && worker < count)
      problems.push(
        `worker ${worker} would have node id ${node}, which is in voters: list only the node.id of each machine, ` +
          `and use ids that do not differ by a multiple of ${ID_STEP}`,
      );
  }
  return problems;
}

/** Reports the first problem only: the others have the same cause. */
function portProblems({ listeners, peer, admin, protocols }: NodeConfig, count: number, step: number): string[] {
  const own = [
    ...listeners.map((each) => ({ ...each, name: `listener ${each.name}` })),
    { ...peer, name: 'peer.port' },
    { ...admin, name: 'admin.port' },
  ];
  const bound = new Map(protocols.map(({ name, port }) => [port, `${name}.port`]));
  for (let worker = 0; worker < count; worker += 1) {
    for (const { name, port: first, advertised } of own) {
      const [port, user] = [first + worker * step, `${name} of worker ${worker}`];
      const highest = Math.max(port, advertised.port + worker * step);
      if (highest > PORT_MAX) return [`${user} would be ${highest}: use a lower port or worker.port.step`];
      const other = bound.get(port);
      if (other !== undefined)
        return [`${user} and ${other} are both ${port}: move the ports apart, or change worker.port.step`];
      bound.set(port, user);
    }
  }
  return [];
}
