/** Endpoints that list and close the client connections of all nodes. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { nodeId } from '../../../../../raft/index.ts';
import { PROTOCOL_NAMES } from '../../../../config/index.ts';
import { REPORTS } from '../../peer-methods.ts';
import { onCluster } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { gather } from '../gather.ts';
import type { ConnectionChoice } from '../node-connections.ts';
import { closeEffects } from '../previews/connections.ts';
import { Effects } from '../previews/effects.ts';
import {
  CloseConnections,
  ClosedConnections,
  Connections,
  Count,
  input,
  Name,
  oneOf,
  Page,
  Preview,
  Search,
} from '../schemas/index.ts';
import type { Connection } from '../schemas/index.ts';

const list = endpoint({
  method: 'GET',
  path: '/connections',
  summary: 'List client connections with their rates and consumers, by node and oldest first',
  requires: onCluster('describe'),
  query: input({
    protocol: Type.Optional(oneOf(['kafka', 'http', ...PROTOCOL_NAMES])),
    user: Type.Optional(Name),
    node: Type.Optional({ ...Count, description: 'Only those of this node.' }),
    topic: Type.Optional({ ...Name, description: 'Only the consumers of this queue or topic.' }),
    search: { ...Search, maxLength: 256, description: 'Text in the id, user, address or client name.' },
    ...Page,
  }),
  returns: Connections,
  async handle({ node, query: { node: only, ...query }, allows }) {
    const isWanted = (id: number): boolean => id === (only ?? id);
    if (query.topic !== undefined && !allows('describe', 'topic', query.topic))
      throw new ApiError(403, `listing the consumers of ${query.topic} needs describe on that topic`);
    // The counts come first, so that each node sends only its part of the page.
    const counts = await gather(node, REPORTS.connections, { ...query, limit: 0 });
    const missingNodes = counts.missingNodes.filter(isWanted);
    const connections: Static<typeof Connection>[] = [];
    let total = 0;
    for (const [id, count] of [...counts.reports].sort(([left], [right]) => left - right)) {
      if (!isWanted(id)) continue;
      const part = { ...query, offset: Math.max(0, query.offset - total), limit: query.limit - connections.length };
      total += count.total;
      if (part.limit === 0 || part.offset >= count.total) continue;
      const page = await node.rpc.call(nodeId(id), REPORTS.connections, part);
      if (page.kind === 'ok') connections.push(...page.value.connections);
      else missingNodes.push(id);
    }
    return {
      total,
      connections: connections.map((each) => ({
        ...each,
        consumers: each.consumers.filter(({ topic }) => allows('describe', 'topic', topic)),
      })),
      missingNodes,
    };
  },
});

function choiceOf({
  request,
  body: { ids, user },
}: Pick<ApiCall, 'request'> & { readonly body: Static<typeof CloseConnections> }): ConnectionChoice {
  if ((ids === undefined) === (user === undefined)) throw new ApiError(400, 'specify either ids or user');
  return { ids: ids ?? [], user: user ?? null, except: request.remote };
}

const preview = endpoint({
  method: 'POST',
  path: '/preview/connections/close',
  summary: 'Preview the closing of connections',
  requires: onCluster('alter'),
  changesNothing: true,
  body: CloseConnections,
  returns: Preview,
  handle: (call) => Effects.of(call, (effects) => closeEffects(effects, choiceOf(call))),
});

const close = endpoint({
  method: 'POST',
  path: '/connections/close',
  summary: 'Close connections by id, or those of a user; their unacknowledged messages return to their queues',
  requires: onCluster('alter'),
  audited: true,
  body: CloseConnections,
  returns: ClosedConnections,
  async handle(call) {
    const { reason } = call.body;
    const message = reason === undefined ? 'closed by an operator' : `closed by an operator: ${reason}`;
    const { reports, missingNodes } = await gather(call.node, REPORTS.closeConnections, { ...choiceOf(call), message });
    return { closed: [...reports.values()].flat().sort(), missingNodes };
  },
});

export const CONNECTION_ENDPOINTS = [list, close, preview];
