/** The routes for users, permissions and definitions. */
import type { ManagementRoute } from '../route.ts';

export const ACCESS_ROUTES: readonly ManagementRoute[] = [];
