/** Puts together what a node serves over HTTP: the status routes, and on first use the APIs and the console. */
import { Buffer } from 'node:buffer';
import { isBelowFloor } from '../cluster/metadata/index.ts';
import type { MetricSample } from '../platform/metrics/index.ts';
import type { HttpAnswer } from '../platform/ports/index.ts';
import { pathOf } from '../platform/routes/index.ts';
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

/** An orchestrator must not restart a node that waits for the raise. */
const OPEN_BELOW_FLOOR = ['/healthz', '/readyz', '/metrics'];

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
  const admin = trackConnections(node.clients, config.adminApi === 'off' ? status : api.admin);
  return {
    admin: (request) => {
      const { obstacle } = node.floor;
      if (obstacle === null && !isBelowFloor(node.image())) return admin(request);
      return OPEN_BELOW_FLOOR.includes(pathOf(request.target)) ? status(request) : notReady(obstacle);
    },
    management: trackConnections(node.clients, api.management),
    schemaRegistry: trackConnections(node.clients, api.schemaRegistry),
    ownMetrics: () => currentMetrics(view),
  };
}

function notReady(obstacle: string | null): HttpAnswer {
  const error = obstacle ?? 'this node is loading the metadata; retry, or use another node';
  return { status: 503, contentType: 'application/json; charset=utf-8', body: `${JSON.stringify({ error })}\n` };
}
