/**
 * What is done to processes and the machines under them.
 *
 *   kill        kill -9                              stop     SIGTERM: controlled shutdown
 *   exit        ends itself, as without memory       start    begins with what is on the disk
 *   kill-at     kill -9 or a power loss at the n-th disk operation, event, timer or write to a connection
 *   power-loss  what was not synced is lost, kept or a mix of both; the machine is off until `start`
 *   pause       SIGSTOP   resume  SIGCONT            wipe     an empty disk in place of the old one
 *   handles     nothing can be opened or accepted any more, or again
 *   configure   other settings from the next start on
 *   twin        a second process with the node's id, on an empty disk of its own; `end-twin` kills it
 *   old-twin    the same, on the copy that `remember-disk` has made of the node's disk
 *   voter       an operator asks to add the node to the metadata voters (`on`) or to remove it
 *   request     an operator changes the members or the leader of an embedded log
 */
import { AdminClient, ClientError } from '../../src/client/index.ts';
import { countEvent } from '../activity.ts';
import { onMachine, onRunning } from './act.ts';
import type { Act, OnNode } from './act.ts';
import type { OnOrOff } from './disk-decisions.ts';
import { SimCluster } from '../cluster/index.ts';
import type { GroupRequest, SimNodes } from '../cluster/index.ts';
import type { CrashMode, DiskOperation } from '../sim/index.ts';

export const PROCESS_DECISIONS = {
  kill: onRunning((cluster, node) => cluster.kill(node)),
  'kill-at': killAt,
  voter: onBroker<OnOrOff>((cluster, { node, on }) => void requestVoterChange(cluster, node, on)),
  start: (cluster, { node }) => {
    if (!cluster.numbers().includes(node)) return `there is no node ${node}`;
    if (cluster.machine(node).running) return `node ${node} is already running`;
    cluster.launch(node);
    return null;
  },
  stop: onRunning((cluster, node) => void cluster.stop(node)),
  'power-loss': (cluster, { node, mode }) => {
    if (!cluster.numbers().includes(node)) return `there is no node ${node}`;
    cluster.powerLoss(node, mode);
    return null;
  },
  pause: onRunning((cluster, node) => cluster.machine(node).pause()),
  resume: onMachine<OnNode>((machine) => machine.resume()),
  wipe: onMachine<OnNode>((machine) => {
    if (machine.running) return `${machine.name} runs`;
    machine.wipe();
    return undefined;
  }),
  exit: (cluster, { node }) => {
    if (!cluster.numbers().includes(node)) return `there is no node ${node}`;
    if (!cluster.machine(node).running) return `node ${node} is not running`;
    countEvent('crashes');
    cluster.machine(node).abort(134, 'out of memory');
    return null;
  },
  handles: onMachine<OnOrOff>((machine, { on }) => {
    machine.outOfHandles = on;
  }),
  configure: onBroker<OnNode & { readonly settings: readonly string[] }>((cluster, { node, settings }) =>
    cluster.configure(node, settings),
  ),
  twin: onBroker<OnNode>((cluster, { node }) =>
    cluster.twin(node).running ? `node ${node} already has a twin` : cluster.launchTwin(node),
  ),
  'old-twin': onBroker<OnNode>((cluster, { node }) => {
    const [twin, { remembered }] = [cluster.twin(node), cluster.machine(node).disk];
    if (twin.running) return `node ${node} already has a twin`;
    if (remembered === null) return `there is no copy of the disk of node ${node}`;
    twin.disk.restore(remembered);
    return cluster.launchTwin(node);
  }),
  'end-twin': onBroker<OnNode>((cluster, { node }) => cluster.twin(node).kill()),
  request: (cluster: SimNodes, request: GroupRequest) => cluster.request(request),
} as const satisfies Readonly<Record<string, Act<never>>> & {
  readonly start: Act<OnNode>;
  readonly exit: Act<OnNode>;
  readonly 'power-loss': Act<OnNode & { readonly mode: CrashMode }>;
};

function onBroker<Arguments extends OnNode>(
  act: (cluster: SimCluster, what: Arguments) => string | null | void,
): Act<Arguments> {
  return (cluster, what) => {
    if (!(cluster instanceof SimCluster)) return 'the nodes are no brokers';
    if (!cluster.numbers().includes(what.node)) return `there is no node ${what.node}`;
    return act(cluster, what) ?? null;
  };
}

/** Resolves when the request has ended. Under faults it may be refused or time out. */
export function requestVoterChange(cluster: SimCluster, node: number, add: boolean): Promise<void> {
  // A client of its own, so that requests do not queue behind each other.
  const client = cluster.client(`voter-admin${cluster.world.machines().length}`);
  const admin = new AdminClient(client);
  const failed = (error: unknown): void => {
    if (!(error instanceof ClientError)) cluster.world.fail(error);
  };
  return (add ? admin.addVoter(node) : admin.removeVoter(node)).then(undefined, failed).then(() => client.close());
}

export interface KillAt extends OnNode {
  /** The n-th from now, from 1. */
  readonly operation: number;
  /** Before it takes effect, or when it has and nobody knows yet. */
  readonly phase: 'start' | 'done';
  /** Of what; default `disk`: files and the key-value store. */
  readonly of?: 'disk' | 'event' | 'timer' | 'write';
  /** Of the disk's, only operations of that name and of paths that contain this. */
  readonly name?: DiskOperation;
  readonly path?: string;
  /** The power fails, too. */
  readonly mode?: CrashMode;
}

function killAt(cluster: SimNodes, what: KillAt): string | null {
  const { node, operation, phase, of = 'disk', name, path, mode } = what;
  if (!cluster.numbers().includes(node)) return `there is no node ${node}`;
  const machine = cluster.machine(node);
  let left = operation;
  const count = (): void => {
    left -= 1;
    if (left > 0) return;
    machine.disk.watch = null;
    machine.watch = null;
    if (mode === undefined) cluster.kill(node);
    else cluster.powerLoss(node, mode);
  };
  if (of === 'disk') {
    machine.disk.watch = (done, reached, where) => {
      if (reached === phase && (name ?? done) === done && where.includes(path ?? '')) count();
    };
  } else {
    machine.watch = (done, reached) => {
      if (reached === phase && of === done) count();
    };
  }
  return null;
}
