/** The engine's only way to the store. */
export { GuardedStore } from './guarded-store.ts';
export { StoreWatch } from './store-watch.ts';
