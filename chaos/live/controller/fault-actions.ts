/** The actions that inject and end faults. Each resolves when its fault is in force. */
import { CLIENTS } from '../links.ts';
import type { DiskFaultState } from '../recorded-disk.ts';
import { linksBetween, linksFrom, nameOf } from './active-faults.ts';
import type { Fault, Link } from './active-faults.ts';
import type { ControlledNode } from './controlled-node.ts';
import type { FaultyCluster } from './faulty-cluster.ts';
import { FaultError } from './parameters.ts';
import type { Parameters } from './parameters.ts';

export interface FaultAction {
  readonly fields: readonly string[];
  /** Resolves to what was done, in words. */
  readonly run: (cluster: FaultyCluster, given: Parameters) => Promise<string>;
}

const DELAY_MAX = '10m';
const CLOCK_OFFSET_MAX_MS = 36_500 * 86_400_000;

/** The event is logged first, so that it precedes its consequences. */
function onNodes(verb: string, act: (node: ControlledNode) => Promise<void> | void, needsProcess = false): FaultAction {
  return {
    fields: ['node'],
    run: async (cluster, given) => {
      const nodes = given.nodes('node').map((id) => cluster.node(id));
      const down = nodes.find(({ state }) => needsProcess && state === 'down');
      if (down !== undefined) throw new FaultError(409, `node ${down.id} is down; start it first`);
      const text = noted(cluster, `${verb} ${nameOf(given.nodes('node'))}`);
      await Promise.all(nodes.map(async (node) => act(node)));
      return text;
    },
  };
}

function noted(cluster: FaultyCluster, text: string): string {
  cluster.note('fault', text);
  return text;
}

export async function inject(cluster: FaultyCluster, fault: Fault): Promise<string> {
  const links = [...(fault.blocks ?? []), ...(fault.delays?.links ?? [])];
  if (!cluster.proxiesClients && links.some((link) => link.includes(CLIENTS)))
    throw new FaultError(409, 'faults between clients and nodes do not work with the listeners setting');
  cluster.faults.add({ ...fault, nodes: fault.nodes.filter((id) => id !== CLIENTS) });
  noted(cluster, fault.text);
  await cluster.apply();
  return fault.text;
}

async function end(cluster: FaultyCluster, key: string, text: string): Promise<string> {
  cluster.faults.remove(key);
  noted(cluster, text);
  await cluster.apply();
  return text;
}

function block(
  cluster: FaultyCluster,
  kind: string,
  nodes: readonly number[],
  blocks: readonly Link[],
  text: string,
): Promise<string> {
  if (blocks.length === 0) throw new FaultError(400, `${kind} needs two different sides`);
  return inject(cluster, { kind, nodes, blocks, text, key: text });
}

function delay(
  cluster: FaultyCluster,
  kind: string,
  nodes: readonly number[],
  links: readonly Link[],
  what: string,
  ms: number,
): Promise<string> {
  if (links.length === 0) throw new FaultError(400, `${kind} needs two different sides`);
  const key = `delay ${what}`;
  if (ms === 0) return end(cluster, key, `end the delay of ${what}`);
  return inject(cluster, { kind, nodes, key, delays: { links, ms }, text: `delay ${what} by ${ms} ms` });
}

/** One fault per node, so that it can be ended per node. Null `disk` ends it. */
async function onDisks(
  cluster: FaultyCluster,
  given: Parameters,
  kind: string,
  disk: Partial<DiskFaultState> | null,
  words: string,
): Promise<string> {
  const texts = given.nodes('node').map((id) => {
    const [key, text] = [`${kind} ${id}`, `${words} of node ${id}`];
    return disk === null ? end(cluster, key, text) : inject(cluster, { kind, nodes: [id], key, disk, text });
  });
  const done = await Promise.all(texts);
  await cluster.untilDisksChecked(given.nodes('node'));
  return done.join('; ');
}

/** Nodes are started together: one alone may never find a quorum. */
async function startNodes(cluster: FaultyCluster, ids: readonly number[], waits: boolean): Promise<void> {
  const started = Promise.all(ids.map((id) => cluster.target.startNode(id)));
  if (waits) await started;
  else started.catch((error: unknown) => cluster.note('node', error instanceof Error ? error.message : String(error)));
}

export async function heal(cluster: FaultyCluster): Promise<void> {
  const { fullDisks } = cluster.faults;
  cluster.faults.clear();
  for (const node of cluster.nodes) node.resume();
  await cluster.apply({ kind: 'release' });
  await cluster.untilDisksChecked(fullDisks);
}

const NO_PAUSE: FaultAction = {
  fields: ['node'],
  run: () =>
    Promise.reject(new FaultError(409, 'pause is not available on Windows, which has no SIGSTOP; use isolate')),
};

const PROCESS_ACTIONS: Readonly<Record<string, FaultAction>> = {
  kill: onNodes('kill', (node) => node.end('SIGKILL')),
  stop: onNodes('stop', (node) => node.end('SIGTERM')),
  pause: process.platform === 'win32' ? NO_PAUSE : onNodes('pause', (node) => node.pause(), true),
  resume: onNodes('resume', (node) => node.resume(), true),
  start: {
    fields: ['node', 'wait'],
    run: async (cluster, given) => {
      const waits = given.flag('wait', true);
      const isDown = (id: number): boolean => cluster.node(id).state === 'down';
      const ids = given.is('node', 'all') ? cluster.ids.filter(isDown) : given.nodes('node');
      const running = ids.find((id) => !isDown(id));
      if (running !== undefined) throw new FaultError(409, `node ${running} is running`);
      if (ids.length === 0) return 'no node is down';
      const text = noted(cluster, `start ${nameOf(ids)}`);
      await startNodes(cluster, ids, waits);
      return text;
    },
  },
  'power-loss': {
    fields: ['node', 'mode'],
    run: async (cluster, given) => {
      const [ids, mode] = [given.nodes('node'), given.choice('mode', ['lose-all', 'mixed', 'keep-all'])];
      for (const id of ids) cluster.checkPower(id);
      const text = noted(cluster, `cut the power of ${nameOf(ids)}`);
      await Promise.all(
        ids.map(async (id) => {
          await cluster.node(id).end('SIGKILL');
          cluster.checkPower(id);
          cluster.node(id).power.fail(mode);
        }),
      );
      return text;
    },
  },
  heal: {
    fields: ['start', 'wait'],
    run: async (cluster, given) => {
      const [starts, waits] = [given.flag('start'), given.flag('wait', true)];
      const text = noted(cluster, 'end all faults');
      await heal(cluster);
      const down = cluster.ids.filter((id) => starts && cluster.node(id).state === 'down');
      await startNodes(cluster, down, waits);
      return down.length === 0 ? text : `${text}; start ${nameOf(down)}`;
    },
  },
};

const NETWORK_ACTIONS: Readonly<Record<string, FaultAction>> = {
  partition: {
    fields: ['nodes'],
    run: (cluster, given) => {
      const nodes = given.nodes('nodes');
      const others = cluster.ids.filter((id) => !nodes.includes(id));
      return block(
        cluster,
        'partition',
        nodes,
        linksBetween(nodes, others),
        `partition ${nameOf(nodes)} from ${nameOf(others)}`,
      );
    },
  },
  isolate: {
    fields: ['node'],
    run: (cluster, given) => {
      const nodes = given.nodes('node');
      return block(
        cluster,
        'isolate',
        nodes,
        linksBetween(nodes, [CLIENTS, ...cluster.ids]),
        `isolate ${nameOf(nodes)}`,
      );
    },
  },
  cut: {
    fields: ['from', 'to', 'oneWay'],
    run: (cluster, given) => {
      const [from, to, oneWay] = [given.ends('from'), given.ends('to'), given.flag('oneWay')];
      const text = oneWay
        ? `cut traffic from ${nameOf(from)} to ${nameOf(to)}`
        : `cut traffic between ${nameOf(from)} and ${nameOf(to)}`;
      return block(cluster, 'cut', [...from, ...to], (oneWay ? linksFrom : linksBetween)(from, to), text);
    },
  },
  delay: {
    fields: ['from', 'to', 'ms'],
    run: (cluster, given) => {
      const [from, to] = [given.ends('from'), given.ends('to')];
      const what = `traffic from ${nameOf(from)} to ${nameOf(to)}`;
      return delay(cluster, 'delay', [...from, ...to], linksFrom(from, to), what, given.duration('ms', DELAY_MAX));
    },
  },
  slow: {
    fields: ['node', 'ms'],
    run: (cluster, given) => {
      const nodes = given.nodes('node');
      const links = linksBetween(nodes, cluster.proxiesClients ? [CLIENTS, ...cluster.ids] : cluster.ids);
      return delay(cluster, 'slow', nodes, links, `all traffic of ${nameOf(nodes)}`, given.duration('ms', DELAY_MAX));
    },
  },
};

const NODE_ACTIONS: Readonly<Record<string, FaultAction>> = {
  'fill-disk': {
    fields: ['node'],
    run: (cluster, given) => onDisks(cluster, given, 'full-disk', { bytesLeft: 0 }, 'fill the disk'),
  },
  'free-disk': {
    fields: ['node'],
    run: (cluster, given) => onDisks(cluster, given, 'full-disk', null, 'free the disk'),
  },
  'advance-time': {
    fields: ['by'],
    run: async (cluster, given) => {
      const ms = given.duration('by', '36500d');
      if (cluster.clockOffsetMs + ms > CLOCK_OFFSET_MAX_MS)
        throw new FaultError(409, 'the clock cannot advance by more than 36500d in total');
      cluster.clockOffsetMs += ms;
      const text = noted(cluster, `advance the clock by ${ms} ms`);
      // All clocks move before any node acts on its own.
      await cluster.apply();
      await cluster.apply({ kind: 'maintain' });
      return text;
    },
  },
};

export const FAULT_ACTIONS = { ...PROCESS_ACTIONS, ...NETWORK_ACTIONS, ...NODE_ACTIONS };
