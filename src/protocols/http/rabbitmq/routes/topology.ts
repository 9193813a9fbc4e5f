/** The routes for virtual hosts, exchanges, queues, bindings, policies and messages. */
import type { ManagementRoute } from '../route.ts';
import { BINDING_ROUTES } from './bindings.ts';
import { EXCHANGE_ROUTES } from './exchanges.ts';
import { MESSAGE_ROUTES } from './messages.ts';
import { POLICY_ROUTES } from './policies.ts';
import { QUEUE_ROUTES } from './queues.ts';
import { VHOST_ROUTES } from './vhosts.ts';
import { WHOAMI } from './whoami.ts';

export const TOPOLOGY_ROUTES: readonly ManagementRoute[] = [
  WHOAMI,
  ...VHOST_ROUTES,
  ...EXCHANGE_ROUTES,
  ...QUEUE_ROUTES,
  ...BINDING_ROUTES,
  ...POLICY_ROUTES,
  ...MESSAGE_ROUTES,
];
