/** The part of the management API's route table for users, permissions and definitions. */
import type { ManagementRoute } from '../route.ts';
import { DEFINITION_ROUTES } from './definitions.ts';
import { USER_ROUTES } from './users.ts';

export const ACCESS_ROUTES: readonly ManagementRoute[] = [...USER_ROUTES, ...DEFINITION_ROUTES];
