/** Public API of calls and streams between nodes. */
export { Phase } from './end-of-turn.ts';
export type { EndOfTurn } from './end-of-turn.ts';
export { linkAllowance } from './link-allowance.ts';
export { decoded, defineMethod, hasFields, isCount } from './method.ts';
export type { Codec, Method, RequestCheck } from './method.ts';
export type { RpcError, RpcResult } from './result.ts';
export { Rpc } from './rpc.ts';
export type { RpcClient, Sender } from './rpc.ts';
export type * from './stream.ts';
export type { Streams } from './streams.ts';
export { decodeValue, encodeValue } from './value-codec.ts';
