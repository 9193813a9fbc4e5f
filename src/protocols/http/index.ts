/** The admin room's face: what nodes show, and the server that shows it. */
export type {
  AdminActions,
  AdminView,
  BoundedList,
  BrokerStatus,
  ClusterStatusView,
  HostedReplica,
  IntegrityView,
  PartitionName,
  PartitionView,
  QuorumView,
  SettingView,
  TopicView,
} from './admin-view.ts';
export type { ActivityView } from './activity-view.ts';
export { adminRoutes, currentMetrics } from './admin-routes.ts';
export { serveRoutes } from './admin-server.ts';
export { nodeSizes } from './node-sizes.ts';
export { NodeView } from './node-view.ts';
export { Inspection } from './inspection/inspection.ts';
export type { ClusterHistoryView, PartitionHistoryView, RebalanceHistoryView } from './inspection/inspection.ts';
export type { Finding } from '../../operations/index.ts';
export { lazyApi } from './lazy-api.ts';
export type { HttpPorts } from './lazy-api.ts';
export { RELAY_REQUEST } from './peer-methods.ts';
export { trackConnections } from './http-connection.ts';
export type { TierView, UploadLag } from './admin-view.ts';
