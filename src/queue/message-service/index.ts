/** Public API of the node-wide service for redrive, half messages, lookup and trace. */
export type { CheckBack } from '../rocketmq/half/index.ts';
export type { HistoryOptions } from '../operations/history/index.ts';
export type { Messages, MessageService } from './api.ts';
export type { BrowseOptions } from '../operations/browse.ts';
export { NodeMessages } from './node-messages.ts';
