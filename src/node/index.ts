/** The node's face: starting one on given ports. */
export { ClusterNode } from './cluster-node.ts';
export type { ClusterNodeOptions, NodeEnd } from './node-options.ts';
export { listenRefusal } from './listen-refusal.ts';
export { startNode } from './start-node.ts';
export type { RunningNode, StartRefused, StartResult } from './start-node.ts';
export { tellOtherVoters, tellWaiting } from './tell-voters.ts';
export { existingWorkers } from './workers/existing-workers.ts';
export { recoverSurvivor, recoveryReport } from './rescue/recover.ts';
export type {
  FaultEndpoint,
  FaultModule,
  FaultPlugin,
  FaultTarget,
  FaultTargetNode,
  NodeLaunch,
} from './fault-plugin.ts';
export type { NodeReport } from './node-report.ts';
export { salvageMachine } from './salvage/salvage-machine.ts';
export type { SalvageReport } from './salvage/salvage-machine.ts';
export { reportDirectories, rescueCluster } from './rescue/rescue-cluster.ts';
export type { RescueResult } from './rescue/rescue-cluster.ts';
export type { RescueSource } from './rescue/directories.ts';
export { emptySurvivors, machinesOf, readDocument } from './rescue/plan.ts';
export type { RescuePlan } from './rescue/plan.ts';
export type { RescueReport } from './rescue/report.ts';
