/** The routes for virtual hosts, exchanges, queues, bindings and policies. */
import type { ManagementRoute } from '../route.ts';

export const TOPOLOGY_ROUTES: readonly ManagementRoute[] = [];
