/** Collects connections and facts from all nodes. A node that should respond and does not is an error, not an empty list. */
import { nodeId } from '../../../../raft/index.ts';
import { sortedByVhost } from '../../../queue/routing/index.ts';
import { CLUSTER_RESOURCE } from '../../../security/index.ts';
import type { Principal } from '../../../security/index.ts';
import { gather } from '../api/gather.ts';
import type { Gathered } from '../api/gather.ts';
import type { NodeFacts, SessionQuery, SessionRow } from '../api/node-sessions.ts';
import { REPORTS } from '../peer-methods.ts';
import { unavailable } from './errors.ts';
import { nodeName } from './route.ts';
import type { ManagementCall } from './route.ts';

export const mayMonitor = (call: ManagementCall): boolean => call.allows('describe', 'cluster', CLUSTER_RESOURCE);

/** Without describe on the cluster, a user sees only its own connections. */
const ownerOf = (call: ManagementCall): Principal | null => (mayMonitor(call) ? null : call.caller.principal);

/** A fenced node has closed its connections, so it may be missing. */
export function requireResponses({ node }: ManagementCall, missingNodes: readonly number[]): void {
  const silent = missingNodes.filter((id) => node.image().brokers.get(nodeId(id))?.fenced === false);
  if (silent.length > 0) throw unavailable(`no response from ${silent.map(nodeName).join(', ')}`);
}

export function factsOf(call: ManagementCall): Promise<Gathered<NodeFacts>> {
  return gather(call.node, REPORTS.facts, ownerOf(call));
}

/** By virtual host and name. */
export async function sessionsOf(call: ManagementCall, filter: Omit<SessionQuery, 'principal'>): Promise<SessionRow[]> {
  const query = { ...filter, principal: ownerOf(call) };
  const { reports, missingNodes } = await gather(call.node, REPORTS.sessions, { ...query, after: 0 });
  requireResponses(call, missingNodes);
  const pages = [...reports.values()];
  for (const [id, first] of reports)
    for (let after = first.next; after !== null;) {
      const page = await call.node.rpc.call(nodeId(id), REPORTS.sessions, { ...query, after });
      if (page.kind !== 'ok') throw unavailable(`no response from ${nodeName(id)}`);
      pages.push(page.value);
      after = page.value.next;
    }
  return sortedByVhost(
    pages.flatMap(({ sessions }) => sessions),
    undefined,
    ({ name }) => name,
  );
}
