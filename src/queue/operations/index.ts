/** Public API of the queue operations: everything that inspects or changes a queue, apart from sending and consuming. */
export type { ListedJob } from './admin/list.ts';
export type { BrowseOptions } from './browse.ts';
export { runGeneric } from './generic.ts';
export type { HistoryOptions } from './history/index.ts';
export { NodeOperations } from './node-operations.ts';
export type { Operations } from './node-operations.ts';
export type { OperationContext } from './operation.ts';
export { OPERATIONS } from './table.ts';
export type { InputOf, OperationName, OutputOf } from './table.ts';
