/** Public API of calls and streams between nodes. */
export { decoded, defineMethod } from './method.ts';
export type { Codec, Method } from './method.ts';
export type { RpcError, RpcResult } from './result.ts';
export { Rpc } from './rpc.ts';
export type { RpcClient, Sender } from './rpc.ts';
export { readValues, ValueWriter } from './value-codec.ts';
