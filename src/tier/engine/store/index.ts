/** The engine's only way to the store. */
export { GuardedStore } from './guarded-store.ts';
export { StoreWatch } from './store-watch.ts';
export { SharedLane } from './shared-lane.ts';
export type { Turns } from './shared-lane.ts';
