/** The engine's only way to the store. */
export { GuardedStore } from './guarded-store.ts';
export type { GuardedStoreOptions } from './guarded-store.ts';
