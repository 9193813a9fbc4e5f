/** Names the parts of RabbitMQ's management API that have no route here. It is asked only when no route matches. */
import { unsupported } from './errors.ts';
import type { ManagementError } from './errors.ts';

const FEATURES: readonly (readonly [path: RegExp, feature: string])[] = [
  [/^api\/(shovels|parameters\/shovel)(\/|$)/, 'shovels'],
  [/^api\/(federation-links|parameters\/federation-upstream(-set)?)(\/|$)/, 'federation'],
  [/^api\/parameters(\/|$)/, 'runtime parameters'],
  [/^api\/stream\//, 'the stream protocol'],
  [/^api\/(rebalance\/|queues\/quorum\/.*replicas\/)/, 'moving queues through this API; use `flotilla partition`'],
  [/^api\/queues\/quorum\/[^/]+\/[^/]+\/status$/, 'the Raft status of a queue; use `flotilla topic describe`'],
  [/^api\/queues\/[^/]+\/[^/]+\/actions$/, 'queue actions; replicas catch up by themselves'],
  [/^api\/users\/[^/]+\/queues$/, 'listing queues by their owner'],
  [/^api\/vhosts\/[^/]+\/deletion\/protection$/, 'deletion protection'],
  [/^api\/vhosts\/[^/]+\/start\//, 'starting a virtual host, which never stops by itself'],
  [/^api\/connections\/[^/]+\/sessions$/, 'the sessions of an AMQP 1.0 connection; they are listed as its channels'],
  [/^api\/(nodes\/[^/]+\/memory|config\/effective$|top\/)/, 'details of the Erlang runtime'],
  [/^api\/(all-configuration$|healthchecks\/)/, 'this deprecated route'],
  [/^api\/(trace|traces|trace-files)(\/|$)/, 'tracing'],
  [/^api\/(auth|login|extensions|reset)(\/|$)/, "the routes of RabbitMQ's management UI"],
  [/^(index\.html|cli(\/.*)?|api(\/index\.html)?)?$/, "RabbitMQ's management UI; the console is on the admin port"],
];

export function unsupportedRoute(method: string, segments: readonly string[]): ManagementError | null {
  const path = segments.map(encodeURIComponent).join('/');
  const feature = FEATURES.find(([pattern]) => pattern.test(path))?.[1];
  return feature === undefined ? null : unsupported(`${feature} (${method} /${path})`);
}
