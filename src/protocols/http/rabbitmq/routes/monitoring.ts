/** The routes for the overview, nodes, health checks and connections. */
import type { ManagementRoute } from '../route.ts';

export const MONITORING_ROUTES: readonly ManagementRoute[] = [];
