/** Names the parts of RabbitMQ's management API that have no route here. It is asked only when no route matches. */
import { unsupported } from './errors.ts';
import type { ManagementError } from './errors.ts';

const FEATURES: readonly (readonly [path: RegExp, feature: string])[] = [
  [/^api\/(shovels|parameters\/shovel)(\/|$)/, 'shovels'],
  [/^api\/(federation-links|parameters\/federation-upstream(-set)?)(\/|$)/, 'federation'],
  [/^api\/parameters(\/|$)/, 'runtime parameters'],
  [/^api\/global-parameters(\/|$)/, 'global parameters'],
  [/^api\/operator-policies(\/|$)/, 'operator policies'],
  [/^api\/stream\//, 'the stream protocol'],
  [
    /^api\/(rebalance\/|queues\/quorum\/.*replicas)/,
    'moving queues through this API; use `flotilla partition reassign`',
  ],
  [/^api\/(auth|login|extensions|reset|traces?|top)(\/|$)/, "the routes of RabbitMQ's management UI"],
  [/^(index\.html|cli(\/.*)?|api(\/index\.html)?)?$/, "RabbitMQ's management UI; the console is on the admin port"],
];

export function unsupportedRoute(method: string, segments: readonly string[]): ManagementError | null {
  const path = segments.map(encodeURIComponent).join('/');
  const feature = FEATURES.find(([pattern]) => pattern.test(path))?.[1];
  return feature === undefined ? null : unsupported(`${feature} (${method} /${path})`);
}
