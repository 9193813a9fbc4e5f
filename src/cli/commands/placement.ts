/** `partition move|moves`, `cluster rebalance`, `node drain|decommission` and `topic alter --replication-factor`. */
import { ReassignmentAdmin } from '../../client/index.ts';
import { CORDONED, REASSIGNMENT_RATE } from '../../cluster/metadata/index.ts';
import type { ClusterStatusView } from '../../protocols/http/index.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { asTyped, bytesText, counted, table } from '../output.ts';
import { forbiddenTopic, refuseHidden, refuseUncounted } from '../placement/hidden.ts';
import { nameOf, readLayout, readPlacement } from '../placement/layout.ts';
import type { Layout, PartitionName, PlacedPartition, Placement } from '../placement/layout.ts';
import {
  cancelMoves,
  checkedMoves,
  describeMoves,
  judgeMoves,
  moveOf,
  runMoves,
  setThrottle,
} from '../placement/moves.ts';
import type { Intent, MoveOptions, MoveResult, Target } from '../placement/moves.ts';
import { blockedBy, blockedLines, planFor, refuseBlocked, unitOf } from '../placement/plans.ts';
import type { Blocked } from '../placement/plans.ts';
import { followMoves, readWaits } from '../placement/progress.ts';
import type { Move } from '../placement/progress.ts';
import { findShrinks } from '../placement/shrinks.ts';
import { unregisterFenced, warnOfRemoval } from './membership.ts';

interface Options extends MoveOptions {
  readonly cancel?: boolean;
  readonly to?: readonly number[];
  /** The node stands for all workers of its machine. */
  readonly machine?: boolean;
}

interface DrainOptions extends MoveOptions {
  /** Drop the replicas of topics with a default replication factor that no other machine can take. */
  readonly mayShrink?: boolean;
}

interface Drain {
  readonly result: MoveResult;
  readonly blocked: readonly Blocked[];
}

/** A rebalance leaves this much free on a disk: with less, a node with default settings may be low on space. */
const REBALANCE_RESERVE_BYTES = 192 << 20;

export async function movePartition(context: CliContext, name: PartitionName, options: Options): Promise<void> {
  const { to, cancel = false } = options;
  if (cancel === (to !== undefined)) throw new CliError(EXIT.usage, 'specify either --to or --cancel');
  await context.access.requireTopic(name.topic);
  const layout = await readLayout(context.access);
  const found = layout.partitions.get(nameOf(name));
  if (found === undefined)
    throw new CliError(
      EXIT.data,
      `${name.topic} has no partition ${name.partition}`,
      `see \`flotilla topic describe ${name.topic}\``,
    );
  if (to === undefined) {
    if (found.ongoing === null)
      throw new CliError(EXIT.data, `${nameOf(name)} is not moving`, 'see `flotilla partition moves`');
    return cancelAndShow(context, [name], options);
  }
  const target = { ...name, target: to };
  const isThere = found.ongoing === null && found.replicas.join() === to.join();
  const moves = await checkedMoves(context, layout, isThere ? [] : [target]);
  if (isThere && options.dryRun !== true) await confirmPlacement(context, target);
  return showResult(context, await runMoves(context, moves, options));
}

/** Also without a move, the controller must learn that these replicas, or so many, are wanted. */
async function confirmPlacement({ access }: CliContext, target: Target, intent?: Intent): Promise<void> {
  const [refused] = await new ReassignmentAdmin(access.kafka).alter([target], intent);
  if (refused !== undefined) throw refused;
}

export async function listMoves(context: CliContext, options: Options): Promise<void> {
  const placement = await readPlacement(context.access);
  const unlisted = placement.unlisted.filter((each) => each.ongoing !== null);
  // The throttle is for the whole cluster, so it does not depend on the list.
  if (options.throttle === undefined || options.cancel === true || options.wait === true)
    await refuseHidden(context, 'cannot list every move', unlisted);
  else if ((await forbiddenTopic(context, unlisted)) !== null)
    context.note('warning: ACLs hide some moves from this user');
  const ongoing = ongoingIn(placement);
  if (options.cancel === true) return cancelAndShow(context, ongoing, options);
  const rate = ongoing.length + unlisted.length > 0 || options.throttle === 0 ? options.throttle : undefined;
  if (rate !== undefined) await setThrottle(context, rate);
  else if (options.throttle !== undefined)
    context.note(
      'warning: --throttle was not set, because nothing is moving; autopilot.throttled.rate limits automatic moves',
    );
  const [config] = await context.access.admin.describeConfigs(
    { kind: 'broker', node: null },
    { keys: [REASSIGNMENT_RATE] },
  );
  const throttle = (rate ?? Number(config?.value ?? 0)) || null;
  const waits = ongoing.length === 0 ? null : await readWaits(context);
  const moves = ongoing.map((each) => ({
    ...moveOf(each, each.replicas),
    copiedBytes: each.copiedBytes,
    waitingFor: waits?.get(nameOf(each)) ?? null,
  }));
  const rows = moves.map((move) => [
    move.topic,
    move.partition,
    move.from,
    move.to,
    `${bytesText(move.copiedBytes)} of ${bytesText(move.bytes)}`,
    move.waitingFor,
  ]);
  const limit = throttle === null ? '' : `\nthrottled to ${bytesText(throttle)}/s`;
  await show(context, {
    value: { throttle, moves },
    items: moves,
    table: () =>
      moves.length === 0
        ? 'no partition is moving'
        : table(['topic', 'partition', 'from', 'to', 'copied', 'waiting for'], rows, { wrap: ['waiting for'] }) + limit,
  });
  if (options.wait === true) await followMoves(context, moves);
}

export async function changeReplicationFactor(
  context: CliContext,
  topic: string,
  size: number,
  options: MoveOptions,
): Promise<void> {
  await context.access.requireTopic(topic);
  const layout = await readLayout(context.access);
  const { steps, obstacles } = planFor(layout, { goals: ['copies', 'shrink'], resized: { topic, size } });
  if (obstacles.some(({ reason }) => reason === 'no-machine')) {
    const available = layout.nodes.filter(({ availability }) => availability === 'available');
    const machines = new Set(available.map(({ machine }) => machine)).size;
    throw new CliError(
      EXIT.data,
      `replication factor ${size} exceeds the ${counted(machines, `available ${unitOf(layout)}`)}`,
      'see `flotilla cluster status`',
    );
  }
  refuseBlocked(`cannot change the replication factor of ${topic}`, blockedBy(layout, obstacles));
  const targets = [...ongoingIn(layout).filter((each) => each.topic === topic), ...byName(steps)];
  const moves = await checkedMoves(context, layout, targets);
  const first = layout.partitions.get(nameOf({ topic, partition: 0 }));
  if (moves.length === 0 && options.dryRun !== true && first !== undefined)
    await confirmPlacement(context, { topic, partition: 0, target: first.replicas }, 'resize');
  return showResult(context, await runMoves(context, moves, options, 'resize'));
}

export async function rebalance(context: CliContext, options: MoveOptions): Promise<void> {
  const layout = await readLayout(context.access);
  await refuseHidden(context, 'cannot rebalance', layout.unlisted);
  const down = layout.nodes.find(({ availability }) => availability === 'down')?.node;
  if (down !== undefined)
    throw new CliError(
      EXIT.data,
      `cannot rebalance while node ${down} is down`,
      `start it, or run \`flotilla node decommission ${down}\``,
    );
  const { steps, obstacles } = planFor(layout, { goals: ['racks', 'balance'], reservedBytes: REBALANCE_RESERVE_BYTES });
  const moves = await checkedMoves(context, layout, [...ongoingIn(layout), ...byName(steps)]);
  for (const line of blockedLines(blockedBy(layout, obstacles))) context.note(`cannot spread over racks: ${line}`);
  for (const { node } of layout.nodes.filter(({ isLastResort }) => isLastResort))
    context.note(`node ${node} is left out, because it joined with other settings: see \`flotilla doctor\``);
  const uneven = obstacles.flatMap((each) => (each.reason === 'no-move' ? [each.machine] : []));
  if (uneven.length > 0)
    context.note(
      `${unitOf(layout)} ${uneven.join(', ')} will stay more than 20% off an even share of bytes: no move would help`,
    );
  return showResult(context, await runMoves(context, moves, options, 'planned'));
}

export async function drainNode(context: CliContext, node: number, options: Options): Promise<void> {
  const nodes = await nodesMeant(context, node, options);
  if (options.cancel !== true) return showResult(context, await drain(context, nodes, options));
  const placement = await readPlacement(context.access);
  const isLeaving = ({ ongoing }: Pick<PlacedPartition, 'ongoing'>): boolean =>
    ongoing?.removing.some((each) => nodes.includes(each)) === true;
  await refuseHidden(context, 'cannot cancel the drain', placement.unlisted.filter(isLeaving));
  const leaving = ongoingIn(placement).filter(isLeaving);
  if (options.dryRun !== true) await setCordon(context, nodes, null);
  return cancelAndShow(context, leaving, options, 'planned');
}

/** Every step can be repeated, so running it again resumes it. */
export async function decommissionNode(context: CliContext, node: number, options: Options): Promise<void> {
  const { access } = context;
  const nodes = await nodesMeant(context, node, options);
  const status = await access.status();
  const { brokers, membership } = status;
  warnOfRemoval(context, status, nodes);
  const voters = brokers.filter(({ roles }) => roles.includes('voter'));
  const others = voters.filter((each) => !nodes.includes(each.node));
  const voter = [...voters.map((each) => each.node), ...membership.pendingVoters].find((each) => nodes.includes(each));
  const up = others.filter(({ fenced }) => !fenced).length;
  if (voter !== undefined && 2 * up <= others.length)
    throw new CliError(
      EXIT.data,
      `removing node ${voter} would lose the quorum: ${up} of ${others.length} other voters are up`,
      'start them, or run `flotilla cluster voters add` first; if one is gone for good, decommission that one first',
    );
  const result = await drain(context, nodes, { ...options, mayShrink: true });
  const lines = [describeMoves(result)];
  const shrunk = result.moves.filter(({ from, to }) => to.length < from.length).length;
  if (shrunk > 0)
    lines.push(
      `no other node can take the replica of ${counted(shrunk, 'partition')}: one copy fewer until a node joins`,
    );
  let unregistered = false;
  if (result.state === 'completed') {
    if (voter !== undefined) await access.admin.removeVoter(voter);
    const running = await unregisterStopped(context, nodes);
    unregistered = running.length === 0;
    for (const each of nodes)
      lines.push(
        running.includes(each)
          ? `node ${each} has no replicas and no vote: stop it, then run \`flotilla node unregister ${each}\``
          : `node ${each} is removed from the cluster`,
      );
  } else if (result.state === 'started') lines.push('run this command again to finish');
  if (voter !== undefined && result.state === 'completed')
    lines.push(`voters afterwards: ${votersWithout(await access.status(), nodes).join(',')}`);
  else if (voter !== undefined)
    lines.push(
      `voters afterwards: ${others.map((each) => each.node).join(',')}, and an observer if one can take the vote`,
    );
  await show(context, { value: { node, ...result, unregistered }, table: () => asTyped(lines.join('\n')) });
}

function votersWithout({ brokers }: ClusterStatusView, nodes: readonly number[]): readonly number[] {
  return brokers.filter(({ node, roles }) => roles.includes('voter') && !nodes.includes(node)).map(({ node }) => node);
}

/** Returns the nodes that still run. */
async function unregisterStopped(context: CliContext, nodes: readonly number[]): Promise<readonly number[]> {
  const brokers = (await context.access.admin.describeCluster({ fenced: true })).brokers.filter(({ node }) =>
    nodes.includes(node),
  );
  for (const { node, fenced } of brokers) if (fenced) await unregisterFenced(context, node);
  await context.afterUnregister?.();
  return brokers.filter(({ fenced }) => !fenced).map(({ node }) => node);
}

async function nodesMeant(context: CliContext, id: number, options: Options): Promise<readonly number[]> {
  const { brokers } = await context.access.admin.describeCluster({ fenced: true });
  const own = brokers.find(({ node }) => node === id)?.machine ?? id;
  const siblings = brokers.filter(({ node, machine = node }) => machine === own && node !== id).map(({ node }) => node);
  if (options.machine === true) return [id, ...siblings].sort((a, b) => a - b);
  if (own === id && siblings.length > 0)
    context.note(
      `this applies only to the first worker of machine ${id}; add --machine to include node ${siblings.join(', ')}`,
    );
  return [id];
}

/** Moves what can move. If a partition cannot, it then shows the moves and fails. If none can, it changes nothing. */
async function drain(context: CliContext, nodes: readonly number[], options: DrainOptions): Promise<MoveResult> {
  const layout = await readLayout(context.access);
  const { moves, blocked } = await planDrain(context, layout, nodes, options);
  const failure = `cannot drain node ${nodes.join(', ')}`;
  if (moves.length === 0) refuseBlocked(failure, blocked);
  const registered = layout.nodes.map(({ node }) => node).filter((node) => nodes.includes(node));
  if (registered.length === 0 && moves.length === 0)
    throw new CliError(EXIT.data, `node ${nodes.join(', ')} is not registered`, 'see `flotilla cluster status`');
  if (options.dryRun !== true) await setCordon(context, registered, '*');
  const first = await runMoves(context, moves, options, 'planned');
  const all =
    first.state === 'completed' ? await drainRest(context, nodes, first, options) : { result: first, blocked };
  if (all.blocked.length > 0) await showResult(context, all.result);
  refuseBlocked(`${failure} completely`, all.blocked);
  return all.result;
}

/** Partitions that were created between the plan and the cordon, or that could not move then. */
async function drainRest(
  context: CliContext,
  nodes: readonly number[],
  first: MoveResult,
  options: DrainOptions,
): Promise<Drain> {
  const { moves, blocked } = await planDrain(context, await readLayout(context.access), nodes, options);
  const { state, bytes } = await runMoves(context, moves, options, 'planned');
  return { result: { state, bytes: first.bytes + bytes, moves: [...first.moves, ...moves] }, blocked };
}

async function setCordon({ access }: CliContext, nodes: readonly number[], value: string | null): Promise<void> {
  for (const node of nodes) await access.admin.alterConfigs({ kind: 'broker', node }, [{ key: CORDONED, value }]);
}

async function planDrain(
  context: CliContext,
  layout: Layout,
  nodes: readonly number[],
  { mayShrink = false }: DrainOptions,
): Promise<{ readonly moves: readonly Move[]; readonly blocked: readonly Blocked[] }> {
  const isDrained = (node: number): boolean => nodes.includes(node);
  const failure = `cannot drain node ${nodes.join(', ')}`;
  const unlisted = layout.unlisted.filter(({ hosts }) => hosts.some(isDrained));
  await refuseHidden(context, failure, unlisted);
  // The status needs the admin port. A decommission uses that anyway, but the drain of a running node does not.
  if (mayShrink || nodes.some((node) => !layout.disks.get(node)))
    await refuseUncounted(context, failure, nodes, layout);
  const { steps, obstacles } = planFor(layout, { goals: ['drains'], draining: nodes });
  const leaving = ongoingIn(layout).filter(({ hosts, target }) => hosts.some(isDrained) && !target.some(isDrained));
  const { shrinks, blocked } = await findShrinks(context, layout, nodes, obstacles);
  const dropped = mayShrink ? byName(shrinks) : [];
  const { moves, refused } = await judgeMoves(context, layout, [...leaving, ...byName(steps), ...dropped]);
  const unsafe = refused.map((each) => ({ ...each, next: 'see `flotilla cluster status`' }));
  const all = byName([...blocked, ...unsafe, ...(mayShrink ? [] : shrinks)]);
  // No copy is given up for a node that cannot leave yet.
  const held = new Set(all.length === 0 ? [] : dropped.map(nameOf));
  return { moves: moves.filter((move) => !held.has(nameOf(move))), blocked: all };
}

function byName<T extends PartitionName>(items: readonly T[]): readonly T[] {
  return items.toSorted((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

function ongoingIn({ partitions }: Placement): readonly (PlacedPartition & Target)[] {
  return [...partitions.values()]
    .filter(({ ongoing }) => ongoing !== null)
    .map((each) => ({ ...each, target: each.replicas }));
}

async function cancelAndShow(
  context: CliContext,
  partitions: readonly PartitionName[],
  { dryRun = false }: MoveOptions,
  intent?: Intent,
): Promise<void> {
  const cancelled = partitions.map(({ topic, partition }) => ({ topic, partition }));
  if (!dryRun) await cancelMoves(context, cancelled, intent);
  await show(context, {
    value: { dryRun, cancelled },
    table: () => `${dryRun ? 'would cancel' : 'cancelled'} ${counted(cancelled.length, 'move')}`,
  });
}

function showResult(context: CliContext, result: MoveResult): Promise<void> {
  return show(context, { value: result, items: result.moves, table: () => describeMoves(result) });
}
