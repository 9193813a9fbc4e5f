/** What the simulated tests of Autopilot share: short periods, and views of the controller. */
import { countReassignments } from '../../../../src/cluster/metadata/index.ts';
import { NodeView } from '../../../../src/protocols/http/index.ts';

const PERIODS = ['autopilot.dead.ms=8000', 'autopilot.stable.ms=1000', 'autopilot.interval.ms=500'];
export const on = (mode, options = {}) => ({
  ...options,
  settings: [`autopilot.initial=${mode}`, ...PERIODS, ...(options.settings ?? [])],
});
export const CLUSTER = { kind: 'broker', node: null };

export const controllerOf = (cluster) => cluster.node(cluster.controller()).node;
export const statusOf = (cluster) => new NodeView(controllerOf(cluster), () => true).status();
export const describe = (cluster, mode = null) =>
  cluster.wait(controllerOf(cluster).controller.autopilot.describe(mode));
export const goalOf = async (cluster, name) => (await describe(cluster)).goals.find(({ goal }) => goal === name);
export const partitionsOf = (cluster) =>
  [...cluster.image().topicsById.values()].flatMap(({ partitions }) => partitions);
export const layoutOf = (cluster) => partitionsOf(cluster).map(({ replicas }) => replicas.join());
export const heldBy = (cluster, node) => partitionsOf(cluster).filter(({ replicas }) => replicas.includes(node)).length;
export const votersOf = (cluster) =>
  cluster
    .image()
    .voters.map(({ node }) => node)
    .sort();
export const settle = (cluster, what, holds) =>
  cluster.until(
    () => cluster.controller() !== null && countReassignments(cluster.image()) === 0 && holds(),
    60_000,
    what,
  );
export const change = (cluster, wanted) =>
  cluster.wait(controllerOf(cluster).commands().submit({ kind: 'change-autopilot', change: wanted }, 5000));

/** Stops and unregisters nodes that hold nothing yet, so that they can join later. */
export async function leaveOut(cluster, admin, nodes) {
  for (const node of nodes) cluster.kill(node);
  await cluster.run(3000);
  for (const node of nodes) await cluster.wait(admin.unregisterBroker(node));
}
