/** The routes for the overview, nodes, health checks and connections. */
import type { ManagementRoute } from '../route.ts';
import { CONNECTION_ROUTES } from './connections.ts';
import { CONSUMER_ROUTES } from './consumers.ts';
import { FEATURE_ROUTES } from './features.ts';
import { HEALTH_ROUTES } from './health.ts';
import { OVERVIEW_ROUTES } from './overview.ts';

export const MONITORING_ROUTES: readonly ManagementRoute[] = [
  ...OVERVIEW_ROUTES,
  ...HEALTH_ROUTES,
  ...FEATURE_ROUTES,
  ...CONNECTION_ROUTES,
  ...CONSUMER_ROUTES,
];
