/** What the HTTP API of one node asks of other nodes. The calling node has authenticated the client. */
import { withLegacyRelay, withLegacyReport } from '../../replication/legacy-rpc/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Method } from '../../replication/rpc/index.ts';
import type { RelayedClient } from '../index.ts';
import type { NodeReports } from './api/node-reports.ts';

const REPORT_TIMEOUT_MS = 900;

export const REPORTS: {
  readonly [Name in keyof NodeReports]: Method<
    Parameters<NodeReports[Name]>[0],
    Awaited<ReturnType<NodeReports[Name]>>
  >;
} = {
  summary: withLegacyReport('summary', defineMethod('node.summary', { timeoutMs: REPORT_TIMEOUT_MS })),
  topics: withLegacyReport('topics', defineMethod('node.topics', { timeoutMs: REPORT_TIMEOUT_MS })),
  replicas: withLegacyReport('replicas', defineMethod('node.replicas', { timeoutMs: REPORT_TIMEOUT_MS })),
  rebalances: withLegacyReport('rebalances', defineMethod('groups.rebalances', { timeoutMs: REPORT_TIMEOUT_MS })),
  findings: withLegacyReport('findings', defineMethod('node.findings', { timeoutMs: 5000 })),
  clock: withLegacyReport('clock', defineMethod('node.clock', { timeoutMs: REPORT_TIMEOUT_MS })),
  connections: defineMethod('connections.list', { timeoutMs: 2000 }),
  closeConnections: defineMethod('connections.close', { timeoutMs: 2000 }),
  holdings: defineMethod('connections.holdings', { timeoutMs: 2000 }),
  sessions: defineMethod('connections.sessions', { timeoutMs: 5000 }),
  groupInstance: defineMethod('groups.instance', { timeoutMs: REPORT_TIMEOUT_MS }),
  linkedJobs: defineMethod('queues.linked-jobs', { timeoutMs: 2000, isRequest: (topic) => typeof topic === 'string' }),
  facts: defineMethod('node.facts', { timeoutMs: 5000 }),
};

/** A Kafka request frame that the node handles as that of `client`. The response is null if it gave none. */
export const RELAY_REQUEST = withLegacyRelay<RelayedClient>(
  defineMethod('kafka.relay', {
    // Longer than that of any client that uses it.
    timeoutMs: 60_000,
    isRequest: hasFields({
      client: hasFields({}),
      frame: (frame) => Array.isArray(frame) && frame.every((part) => part instanceof Uint8Array),
    }),
  }),
);
