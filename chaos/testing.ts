/** Clusters for users' own tests, simulated and real: `import { startCluster } from 'flotilla/testing'`. */
export { startCluster } from './start-cluster.ts';
export { RealCluster } from './live/real-cluster.ts';
export type {
  ClusterInfo,
  Duration,
  MessageFilter,
  Nodes,
  RealNode,
  RequestFilter,
  StartRealClusterOptions,
  TopicRecord,
} from './live/real-cluster.ts';
export { ManualCluster, manualCluster, RealNodeProcess, startNode } from './live/manual-cluster.ts';
export type { ManualNodeOptions, StartNodeOptions } from './live/manual-cluster.ts';
export type { ClusterState } from './live/controller/fault-controller.ts';
export { TestCluster } from './cluster/test-cluster.ts';
export type { InRack, StartClusterOptions } from './cluster/test-cluster.ts';
export type { RackLink } from './cluster/rack-layout.ts';
export { checkMachine, MachineCheckError } from './machine/check-machine.ts';
export type { CheckMachineOptions, MachineCheck } from './machine/check-machine.ts';
export * from './sim/index.ts';
