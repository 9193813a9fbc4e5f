/** The commands of `flotilla log` that load the library. */
export { backup, members, recover, restore, transfer, upgrade } from './admin.ts';
export { append, get, query, read, submit } from './data.ts';
export { serve } from './serve.ts';
