/** `flotilla node list | start | stop | add`: the nodes of the local cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeReport } from '../../node/index.ts';
import { isAlive, requestStop } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { dataOption, readLocalCluster, updateLocalCluster } from '../local-cluster.ts';
import type { FoundCluster, LocalCluster, LocalNode } from '../local-cluster.ts';
import { asTyped, facts, listing, PROGRAM, render } from '../output.ts';
import type { Format, Shown } from '../output.ts';
import { writeNote } from '../terminal-text.ts';
import { ChildNode, logFileOf } from '../up/child-node.ts';
import type { NodeExit } from '../up/child-node.ts';
import { settingVariables } from '../up/cluster-plan.ts';
import { callControl, controlEndpointOf } from '../up/control.ts';
import { controllerAmong, nodeRoles } from '../up/node-roles.ts';
import { callFaultController, faultEndpointOf } from './fault.ts';
import { findCluster, findCurrentCluster, untilGone } from './local.ts';
import { nodeAddresses } from './up.ts';

export interface LocalNodeOptions {
  readonly data?: string;
  readonly output: Format;
}

/** A node that takes longer than this to be ready waits for others. */
const PATIENCE_MS = 3000;
const ELECTION_WAIT_MS = 5000;
const POLL_MS = 100;

async function print(shown: Shown, { output }: LocalNodeOptions): Promise<void> {
  process.stdout.write(await render(shown, output));
}

function nodeOf({ cluster, dataDir }: FoundCluster, id: number): LocalNode {
  const node = cluster.nodes.find((each) => each.id === id);
  if (node !== undefined) return node;
  const ids = cluster.nodes.map((each) => each.id).join(', ');
  throw new CliError(EXIT.data, `there is no node ${id} in ${dataDir}`, `valid node ids: ${ids}`);
}

/** As the cluster file has it now. */
function readyNode({ dataDir, cluster: before }: FoundCluster, id: number, since: number) {
  const cluster = readLocalCluster(dataDir) ?? before;
  const node = nodeOf({ dataDir, cluster }, id);
  const [pid, readyMs] = [node.process?.pid ?? 0, Math.round(performance.now() - since)];
  return { id, pid, readyMs, ...nodeAddresses(cluster, node), dataDir: node.dataDir };
}

/** Waits out an election. */
async function findController(found: FoundCluster): Promise<number> {
  const { cluster, dataDir } = found;
  const running = cluster.nodes.filter((node) => isAlive(node.process));
  for (const until = performance.now() + ELECTION_WAIT_MS; running.length > 0 && performance.now() < until;) {
    const controller = controllerAmong(await nodeRoles(found));
    if (controller !== null) return controller;
    await sleep(POLL_MS);
  }
  const next =
    running.length < cluster.nodes.length
      ? `start the stopped nodes with \`flotilla node start${dataOption(dataDir)}\``
      : 'see `flotilla cluster quorum`';
  throw new CliError(EXIT.temporary, 'no node responds as the controller', next);
}

export async function listLocalNodes(options: LocalNodeOptions): Promise<void> {
  const found = await findCurrentCluster(options.data);
  const roles = await nodeRoles(found);
  const items = found.cluster.nodes.map((node) => ({
    id: node.id,
    state: isAlive(node.process) ? 'running' : 'stopped',
    role: roles.get(node.id) ?? null,
    pid: isAlive(node.process) ? node.process.pid : null,
    ...nodeAddresses(found.cluster, node),
    dataDir: node.dataDir,
  }));
  const rows = items.map(({ id, state, role, kafka, admin, pid }) => [id, state, role, kafka, admin, pid]);
  await print(listing(items, 'no nodes', ['node', 'state', 'role', 'kafka', 'admin', 'pid'], rows), options);
}

/** What node `id` waits for when too few nodes run to elect a controller; null: enough do. */
export function missingMajority({ nodes }: Pick<LocalCluster, 'nodes'>, id: number): string | null {
  const voters = nodes.filter(({ added }) => added !== true);
  const [next, ...others] = voters.filter((node) => node.id !== id && !isAlive(node.process));
  if (next === undefined || (1 + others.length) * 2 < voters.length) return null;
  return `node ${id} is waiting for a quorum: run \`flotilla node start ${next.id}\` in another terminal`;
}

/** Starts the given nodes, or all that are stopped, and waits until they are ready. One alone may never find a quorum. */
export async function startLocalNodes(given: readonly number[], options: LocalNodeOptions): Promise<void> {
  const found = await findCurrentCluster(options.data);
  const { dataDir, cluster } = found;
  const named = [...new Set(given)].map((id) => nodeOf(found, id));
  const nodes = (given.length === 0 ? cluster.nodes : named).filter((node) => !isAlive(node.process));
  const running = named
    .filter((node) => !nodes.includes(node))
    .map(({ id, process: started }) => `node ${id} is running (pid ${started?.pid})`);
  if (nodes.length === 0 && running.length > 0) throw new CliError(EXIT.data, running.join('; '));
  for (const line of running) writeNote(`flotilla: ${line}`);
  const since = performance.now();
  const patience = setTimeout(() => {
    const missing = missingMajority(readLocalCluster(dataDir) ?? cluster, nodes[0]?.id ?? 0);
    if (missing !== null) writeNote(`flotilla: ${asTyped(missing)}`);
  }, PATIENCE_MS);
  const starting = nodes.map((node) => startNode(found, node).then(() => readyNode(found, node.id, since)));
  const items = await Promise.all(starting).finally(() => clearTimeout(patience));
  const lines = items.map(
    ({ id, readyMs, pid, kafka }) => `node ${id} is ready after ${readyMs} ms (pid ${pid}, kafka ${kafka})`,
  );
  const text = items.length === 0 ? 'all nodes are running' : lines.join('\n');
  await print({ value: given.length === 1 ? items[0] : items, items, table: () => text }, options);
}

/** Under `up --chaos`, the fault controller records the start. Without `up`, the node runs in the background. */
async function startNode(found: FoundCluster, node: LocalNode): Promise<unknown> {
  const [faults, control] = [faultEndpointOf(found), controlEndpointOf(found)];
  if (control !== null)
    await callControl(control, { order: 'configure', node: node.id, variables: settingVariables(process.env) });
  if (faults !== null) return callFaultController(faults, 'start', { node: node.id });
  return control === null ? startDetached(found, node) : callControl(control, { order: 'start', node: node.id });
}

function startDetached({ dataDir, cluster }: FoundCluster, node: LocalNode): Promise<void> {
  const { id } = node;
  return new Promise((ready, failed) => {
    let refusal: CliError | null = null;
    const onReport = (report: NodeReport): void => {
      if (report.kind === 'refused')
        refusal = new CliError(report.exitCode, `node ${id}: ${report.message}`, report.next);
      if (report.kind !== 'ready') return;
      child.release();
      ready();
    };
    const onExit = ({ code, signal }: NodeExit): void => {
      const message = `node ${id} exited (${signal ?? code ?? ''}) before it was ready`;
      failed(refusal ?? new CliError(EXIT.software, message, `see the log: ${logFileOf(dataDir, id)}`));
    };
    const child = new ChildNode(dataDir, cluster, node, { onReport, onExit }, { detached: true });
    updateLocalCluster(dataDir, (now) => ({
      ...now,
      nodes: now.nodes.map((each) => (each.id === id ? { ...each, process: child.process } : each)),
    }));
  });
}

/** A controlled shutdown of each node. Resolves when their processes have ended. */
export async function stopLocalNodes(
  given: readonly (number | 'controller')[],
  options: LocalNodeOptions,
): Promise<void> {
  const found = findCluster(options.data);
  const controller = given.includes('controller') ? await findController(found) : 0;
  const nodes = [...new Set(given.map((id) => (id === 'controller' ? controller : id)))].map((id) => nodeOf(found, id));
  const items = nodes.map(({ id, process: started }) => ({ id, stopped: isAlive(started) }));
  const processes = nodes.map((node) => node.process).filter(isAlive);
  const control = controlEndpointOf(found);
  if (control === null) for (const { pid } of processes) requestStop(pid, 'SIGTERM');
  else await Promise.all(nodes.map(({ id }) => callControl(control, { order: 'stop', node: id })));
  await untilGone(processes);
  const ids = nodes.map(({ id }) => id);
  const lines = [
    ...items.map(({ id, stopped }) =>
      stopped ? `stopped node ${id}${id === controller ? ', the controller' : ''}` : `node ${id} was not running`,
    ),
    `\`${PROGRAM} node start ${ids.join(' ')}${dataOption(found.dataDir)}\` starts ${ids.length === 1 ? 'it' : 'them'} again`,
  ];
  await print({ value: items, items, table: () => lines.join('\n') }, options);
}

export async function addLocalNode(options: LocalNodeOptions): Promise<void> {
  const found = findCluster(options.data);
  const { cluster, dataDir } = found;
  const control = controlEndpointOf(found);
  if (control === null) {
    const isRunning = isAlive(cluster.supervisor) || cluster.nodes.some((node) => isAlive(node.process));
    const up = `\`flotilla up${dataOption(dataDir, 'up')}\``;
    throw isRunning
      ? new CliError(
          EXIT.config,
          'cannot add a node: `flotilla up` is starting or has ended',
          `retry, or run \`flotilla down${dataOption(dataDir)}\` and then ${up}`,
        )
      : new CliError(EXIT.config, 'the cluster is not running', `start it with ${up}, then add the node`);
  }
  const since = performance.now();
  await findController(found);
  const node = readyNode(
    found,
    await callControl(control, { order: 'add', variables: settingVariables(process.env) }),
    since,
  );
  const { id, pid, readyMs, dataDir: _dataDir, ...addresses } = node;
  const text = [
    `node ${id} has joined after ${readyMs} ms (pid ${pid})`,
    '',
    facts(Object.entries(addresses)),
    '',
    'It serves clients as an observer. Unless Autopilot is off, it gets a share of the data once it is stable (30 s), ' +
      'and a vote if the cluster lacks one.',
    `  ${PROGRAM} cluster autopilot      shows the progress`,
    `  ${PROGRAM} cluster rebalance      moves the data now`,
  ];
  await print({ value: { ...node, role: 'observer' }, table: () => text.join('\n') }, options);
}
