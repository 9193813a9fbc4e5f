/** What happens to the cluster in a `growth` seed. Each change returns false if it does not fit the cluster as it is. */
import { millis, nodeId, present } from '../../raft/index.ts';
import { addingReplicas, countReassignments } from '../../src/cluster/metadata/index.ts';
import { removalWarnings } from '../../src/config/index.ts';
import { checked } from '../activity.ts';
import { shuffled } from '../nemesis/index.ts';
import { violated } from '../workload/index.ts';
import { anyOf, drain, setClusterConfig, untilReady, victimsOf } from './change-context.ts';
import type { ChangeContext } from './change-context.ts';
import { settle } from './goals.ts';
import {
  COPY_RATE,
  DEAD_MS,
  INTERVAL_MS,
  NEGLIGIBLE_BYTES,
  partitionsOf,
  REST_MS,
  RETENTION,
  STALE_MS,
} from './growth-stage.ts';
import type { GrowthStage } from './growth-stage.ts';
import { loseQuorum, moveByHand } from './operator.ts';
import { absence, outage, partialLinks, powerLoss } from './outages.ts';
import type { GrowthChange } from './shape.ts';
import { neededBytes } from './stopped-writes.ts';
import { checkSurvived, claimedFailures, untilServing } from './survival.ts';

const HOUR_MS = 3_600_000;
const TIGHT_QUEUE = { partitions: 4, configs: { 'queue.mode': 'queue', 'segment.bytes': String(1 << 20) } };
/** About the size of the largest partitions. */
const TIGHT_SLACK_BYTES = 4 * NEGLIGIBLE_BYTES;

export const CHANGES: Readonly<Record<GrowthChange, (context: ChangeContext) => Promise<boolean>>> = {
  join,
  death,
  wipe: async (context) => wipe(context, (await victimsOf(context))[0]),
  'wipe-first': async (context) =>
    context.stage.present.has(1) && (await victimsOf(context)).length > 0 && wipe(context, 1),
  decommission,
  absence,
  'power-loss': powerLoss,
  'partial-links': partialLinks,
  'operator-move': moveByHand,
  'lose-quorum': loseQuorum,
  'fill-disk': fillDisk,
  'tight-disks': tightDisks,
  'stall-copy': (context) => obstructCopy(context, false),
  'fill-receiver': (context) => obstructCopy(context, true),
  'rolling-restart': (context) => calmly(context, 'a rolling restart', rollingRestart),
  maintenance: (context) => calmly(context, 'maintenance', maintenance),
  'kill-controller': (context) => calmly(context, 'a change of controller', killController),
  'clock-step': (context) => calmly(context, 'a clock step', clockStep),
  outage: (context) => calmly(context, 'a full outage', outage),
};

function unused({ cluster, present: started, gone }: GrowthStage): readonly number[] {
  return cluster.numbers().filter((node) => !started.has(node) && !gone.has(node));
}

async function addNodes(stage: GrowthStage, nodes: readonly number[]): Promise<void> {
  const peers = [...stage.present];
  stage.note(`nodes ${nodes.join()} join`);
  for (const node of nodes) stage.add(node, peers);
  await untilReady(stage, nodes);
  if (stage.present.size === 9) stage.reached.add('nine-nodes');
  await claimedFailures(stage);
}

async function join(context: ChangeContext): Promise<boolean> {
  const { stage, moves, random } = context;
  const nodes = unused(stage).slice(0, [1, 1, 2, 2, 3, 6][random.below(6)]);
  if (nodes.length === 0) return false;
  const isMeasured = stage.mode === 'balance' && random.below(2) === 0;
  const wasEven = isMeasured && (await settle(stage)).goals.every(({ state }) => state === 'met');
  const before = moves.balancedBytes;
  await addNodes(stage, nodes);
  if (!wasEven) return true;
  await settle(stage);
  const copied = moves.balancedBytes - before;
  const share = stage.loads().reduce((sum, load) => sum + (nodes.includes(load.node) ? load.byteShare : 0), 0);
  checked('N4');
  if (copied > 2 * Math.max(share, NEGLIGIBLE_BYTES))
    violated('N4', `balancing copied ${copied} bytes for nodes ${nodes.join()}, whose share is ${Math.round(share)}`);
  return true;
}

export async function destroyTolerated(context: ChangeContext): Promise<readonly number[]> {
  const { stage } = context;
  const victims = await victimsOf(context);
  if (victims.length === 0) return victims;
  stage.note(`nodes ${victims.join()} are destroyed`);
  if (countReassignments(stage.image()) > 0) stage.reached.add('death-during-move');
  if (victims.length > 1) stage.reached.add('two-destroyed');
  for (const node of victims) stage.destroy(node);
  await checkSurvived(stage, victims);
  return victims;
}

async function death(context: ChangeContext): Promise<boolean> {
  return (await destroyTolerated(context)).length > 0;
}

async function wipe({ stage }: ChangeContext, node: number | undefined): Promise<boolean> {
  if (node === undefined) return false;
  const { clusterId } = stage.image();
  if (node === 1 && stage.shape.founders === 1) stage.reached.add('sole-founder-wiped');
  stage.wipe(node);
  await checkSurvived(stage, [node]);
  await untilReady(stage, [node]);
  if (stage.cluster.node(node)?.node.image().clusterId !== clusterId)
    violated('N9', `node ${node} has founded a second cluster`);
  return true;
}

/** As docs/operate/scaling.md says, but Autopilot plans the drain. A destroyed node goes first. */
async function decommission(context: ChangeContext): Promise<boolean> {
  const { stage } = context;
  const { cluster, admin } = stage;
  const dead = [...stage.image().brokers.keys()].find((node) => stage.gone.has(node));
  const node = dead ?? anyOf(context, stage.present);
  const others = stage.receivers().filter((each) => each !== node);
  if (stage.mode === 'off' || others.length < Math.max(3, stage.shape.founders)) return false;
  await drain(stage, node);
  if ((await settle(stage)).paused !== null) return true;
  stage.changesVoters = true;
  if (stage.image().assignedVoters.some((each) => each === node)) await stage.wait(admin.removeVoter(node));
  await cluster.run(INTERVAL_MS);
  stage.changesVoters = false;
  await heedRemovalWarning(stage, node);
  stage.note(`node ${node} is removed`);
  await stage.wait(cluster.stop(node));
  stage.destroy(node);
  await cluster.run(cluster.config(node).timing.brokerSession + 1000);
  await stage.wait(admin.unregisterBroker(node));
  stage.onUnregistered(node);
  return true;
}

/** Without a warning the operator does nothing, and the audits find what a shorter retention deletes. */
async function heedRemovalWarning(stage: GrowthStage, node: number): Promise<void> {
  if (removalWarnings(stage.image(), nodeId(node)).length === 0) return;
  stage.reached.add('retention-kept-by-hand');
  await setClusterConfig(stage, RETENTION, -1);
}

/** One disk gets too full to keep its replicas, and another too full to take them. */
async function fillDisk({ stage, random }: ChangeContext): Promise<boolean> {
  const [full, tight] = shuffled({ random }, [...stage.present]);
  if (full === undefined || tight === undefined || stage.filledAt.size > 0) return false;
  stage.note(`the disk of node ${full} is 90% full, and that of node ${tight} 80%`);
  stage.fill(full, 0.9);
  stage.fill(tight, 0.8);
  await stage.cluster.run(2 * INTERVAL_MS);
  return true;
}

/** N11. Nodes die, and their repair finds disks that have little more space than their queues need, although they are far from 85% full. */
async function tightDisks(context: ChangeContext): Promise<boolean> {
  const { stage, random } = context;
  if (stage.mode === 'off' || stage.receivers().length < 4 || stage.filledAt.size > 0) return false;
  await untilServing(stage);
  if (!stage.image().topicsByName.has('tight')) await stage.topic('tight', TIGHT_QUEUE);
  await settle(stage);
  if ((await destroyTolerated(context)).length === 0) return false;
  const needed = Math.max(...partitionsOf(stage.image()).map((each) => neededBytes(stage, each)));
  const disks = [...stage.present].map((node) => {
    const { disk } = stage.cluster.machine(node);
    return { node, disk, capacityBytes: disk.capacityBytes };
  });
  stage.note('the disks shrink to what their queues need');
  for (const { node, disk } of disks)
    disk.capacityBytes -= stage.spareOf(node) - needed - TIGHT_SLACK_BYTES / 2 - random.below(TIGHT_SLACK_BYTES);
  await stage.cluster.run(2 * DEAD_MS);
  stage.note('the disks have their sizes again');
  for (const { disk, capacityBytes } of disks) disk.capacityBytes = capacityBytes;
  await stage.cluster.run(STALE_MS);
  return true;
}

/** A new node's copies stand still. One of them must end: soon if the node's disk fills up, and else after the dead time. */
async function obstructCopy({ stage }: ChangeContext, fills: boolean): Promise<boolean> {
  const [node] = unused(stage);
  if (node === undefined || stage.mode === 'off') return false;
  await settle(stage);
  await setClusterConfig(stage, 'autopilot.throttled.rate', 1);
  await addNodes(stage, [node]);
  const copies = () =>
    partitionsOf(stage.image())
      .filter(({ partition }) => addingReplicas(partition).some((each) => each === node))
      .filter(({ partition }) => stage.bytesOf(partition) > NEGLIGIBLE_BYTES / 2)
      .map(({ name }) => name);
  await stage.cluster.run(6 * INTERVAL_MS);
  // The large partitions may be resting after an earlier move.
  await stage.until(() => copies().length > 0 || stage.mode !== 'balance', REST_MS);
  const [name] = copies();
  if (name !== undefined) {
    stage.note(`the copy of ${name} to node ${node} ${fills ? 'finds the disk full' : 'stands still'}`);
    if (fills) stage.fill(node, 0.999);
    const boundMs = fills ? DEAD_MS - 4 * INTERVAL_MS : 3 * DEAD_MS;
    checked('N3');
    for (const deadline = stage.now() + boundMs; copies().includes(name); await stage.cluster.run(100))
      if (stage.now() > deadline) violated('N3', `${name} still waits for node ${node} after ${boundMs} ms`);
    stage.reached.add(fills ? 'full-copy-ended' : 'stalled-copy-ended');
    if (fills) stage.fill(node, 0);
  }
  await setClusterConfig(stage, 'autopilot.throttled.rate', COPY_RATE);
  return name !== undefined;
}

/** N5. With a node missing, a restart could stop the cluster, and the dead time would start again. */
async function calmly(
  context: ChangeContext,
  cause: string,
  act: (context: ChangeContext) => Promise<void>,
): Promise<boolean> {
  const { stage } = context;
  await settle(stage);
  if ((await claimedFailures(stage)) === 0) return false;
  stage.note(cause);
  stage.calm = cause;
  await act(context);
  await settle(stage);
  stage.calm = null;
  return true;
}

async function restart(stage: GrowthStage, node: number, meanwhile: () => Promise<void>): Promise<void> {
  await stage.wait(stage.cluster.stop(node));
  await meanwhile();
  stage.cluster.launch(node);
  await untilReady(stage, [node]);
}

async function rollingRestart({ stage, random }: ChangeContext): Promise<void> {
  for (const node of shuffled({ random }, [...stage.present]).slice(0, 4)) {
    await restart(stage, node, () => stage.cluster.run(random.below(DEAD_MS / 2)));
    await settle(stage);
  }
}

async function maintenance(context: ChangeContext): Promise<void> {
  const { stage } = context;
  const node = anyOf(context, stage.present);
  const maintain = (forMs: number): Promise<unknown> => {
    const via = present(stage.cluster.node(node), `node ${node}`).node;
    const { config, ports } = via.options;
    const change = {
      kind: 'maintenance',
      node: config.node,
      until: forMs && Math.floor(ports.clock.wallNow()) + forMs,
    } as const;
    return stage.wait(via.commands().submit({ kind: 'change-autopilot', change }, millis(5000)));
  };
  await maintain(HOUR_MS);
  await restart(stage, node, () => stage.cluster.run(DEAD_MS + 6 * INTERVAL_MS));
  await maintain(0);
}

async function killController({ stage, random }: ChangeContext): Promise<void> {
  const node = present(stage.cluster.controller(), 'the controller');
  stage.cluster.kill(node);
  await stage.cluster.run(random.below(DEAD_MS / 2));
  stage.cluster.launch(node);
  await untilReady(stage, [node]);
}

/** While one node is down, the wall clocks of all nodes step far beyond the dead time. */
async function clockStep(context: ChangeContext): Promise<void> {
  const { stage } = context;
  const skew = (milliseconds: number): void => {
    for (const node of stage.present) stage.cluster.machine(node).clock.setWallSkew(milliseconds);
  };
  await restart(stage, anyOf(context, stage.present), async () => {
    await stage.cluster.run(INTERVAL_MS);
    skew(10 * DEAD_MS);
    await stage.cluster.run(DEAD_MS / 2);
  });
  skew(0);
}
