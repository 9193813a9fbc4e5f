/** Puts together what a node serves over HTTP: the status routes, and on first use the APIs and the console. */
import { Buffer } from 'node:buffer';
import type { MetricSample } from '../platform/metrics/index.ts';
import type * as Api from '../protocols/http/api/index.ts';
import {
  adminRoutes,
  currentMetrics,
  Inspection,
  lazyApi,
  NodeView,
  RELAY_REQUEST,
  serveRoutes,
  trackConnections,
} from '../protocols/http/index.ts';
import type { HttpPorts } from '../protocols/http/index.ts';
import type { ClusterNode } from './cluster-node.ts';
import { loadAmqpMessages } from './protocol-servers.ts';

type ReadMetrics = () => Promise<readonly MetricSample[]>;

export interface AdminPortOptions extends Pick<Api.ApiOptions, 'faultController' | 'readConsoleFile'> {
  /** False while the machine's other workers start. */
  readonly isReady: () => boolean;
  /** Replaces the node's own metrics at /metrics. */
  readonly machineMetrics?: ReadMetrics | undefined;
  readonly openFileLimit: () => number;
  readonly loadApi: () => Promise<typeof Api>;
}

export function httpPorts(
  node: ClusterNode,
  { isReady, machineMetrics, openFileLimit, loadApi, ...given }: AdminPortOptions,
): HttpPorts & { readonly ownMetrics: ReadMetrics } {
  const { config } = node.options;
  const view = new NodeView(node, isReady);
  const inspection = new Inspection(node, view, openFileLimit);
  const status = serveRoutes(
    adminRoutes(view, { inspection, acceptLoss: (...call) => node.losses.accept(...call) }, machineMetrics),
    node,
  );
  const options: Api.ApiOptions = {
    ...given,
    node,
    view,
    loadAmqpMessages,
    findings: () => inspection.findings(),
  };
  // Peers are served also with admin.api=off: the node's partitions must stay reachable through the API of the others.
  const api = lazyApi(node, async () => (await loadApi()).httpApi(options), status);
  node.rpc.serve(RELAY_REQUEST, ({ client, frame }) => node.server.serveRelayed(client, Buffer.concat(frame)));
  return {
    admin: trackConnections(node.clients, config.adminApi === 'off' ? status : api.admin),
    management: trackConnections(node.clients, api.management),
    schemaRegistry: trackConnections(node.clients, api.schemaRegistry),
    ownMetrics: () => currentMetrics(view),
  };
}
