/**
 * The table of all routes of the management API. The access test takes its cases from it.
 *
 * To add a route:
 * 1. Write it in this folder, with the permission that it requires, and list it in the table of its subject.
 * 2. Add the body fields that it needs to `BODY` in test/protocols/http/rabbitmq/management-access.slow.test.ts.
 * 3. Add it to docs/protocols/rabbitmq-management.md, and remove it from ../unsupported.ts.
 */
import { withSyncedTable } from '../../api/routing-calls.ts';
import type { ManagementRoute } from '../route.ts';
import { ACCESS_ROUTES } from './access.ts';
import { LIMIT_ROUTES } from './limits.ts';
import { MONITORING_ROUTES } from './monitoring.ts';
import { PARAMETER_ROUTES } from './parameters.ts';
import { TOPOLOGY_ROUTES } from './topology.ts';

/** The paths that show, count or limit queues and bindings. */
const SEES_QUEUES = /^\/(overview|vhosts|queues|vhost-limits|policies|operator-policies)\b|\/bindings\b/;

export const MANAGEMENT_ROUTES: readonly ManagementRoute[] = [
  ...TOPOLOGY_ROUTES,
  ...MONITORING_ROUTES,
  ...ACCESS_ROUTES,
  ...LIMIT_ROUTES,
  ...PARAMETER_ROUTES,
].map((route) => (SEES_QUEUES.test(route.path) ? withSyncedTable(route) : route));
