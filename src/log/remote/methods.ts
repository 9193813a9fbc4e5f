/** The requests of remote clients. Commands, arguments and results travel as encoded plain data. */
import { isWhole } from '../../../storage/index.ts';
import { hasFields } from '../../replication/rpc/index.ts';
import type { RequestCheck } from '../../replication/rpc/index.ts';
import type { Settings } from '../contract.ts';
import type { LogError } from '../errors.ts';
import { describeMode } from '../identity.ts';
import type { Entry, LogBounds } from '../log-api.ts';
import { invalid } from '../options.ts';
import type { WireError } from './wire.ts';

export interface RemoteMethod<Request, Response> {
  readonly name: string;
  /** With TLS, `member` refuses a client's certificate. */
  readonly role: 'client' | 'member';
  /** Whether the client sends it again after a lost connection or the server's timeout. */
  readonly isRepeatable: boolean;
  readonly isRequest: RequestCheck;
  /** Absent: any log. */
  readonly mode?: Settings['mode'];
  /** Never set: it only carries the types. */
  readonly types?: (request: Request) => Response;
}

export interface NamedQuery {
  readonly name: string;
  readonly argument: Buffer;
  readonly stale: boolean;
}

export interface RemoteAppend {
  readonly entries: readonly Uint8Array[];
  readonly after: number | null | undefined;
}

/** A batch of writes ends at this many calls, or before it would exceed this size. */
export const BATCH_CALLS = 512;
export const BATCH_BYTES = 256 << 10;

export type SubmitResponse =
  | { readonly kind: 'applied'; readonly outcomes: Buffer }
  /** This copy of the batch was not applied. After `expired`, no copy will be any more. */
  | { readonly kind: 'retry' | 'expired' };

export function modeError(call: string, name: string, mode: Settings['mode']): LogError {
  const next = mode === 'machine' ? 'submit, query or watch' : 'append, get or read';
  return invalid(`log "${name}" runs ${describeMode(mode)}, so it has no ${call}: use ${next}`);
}

const isBytes: RequestCheck = (value) => Buffer.isBuffer(value);
const isBoolean: RequestCheck = (value) => typeof value === 'boolean';
const isOffset: RequestCheck = (value) => value == null || isWhole(value);
const isQuery = hasFields({ name: (name) => typeof name === 'string', argument: isBytes, stale: isBoolean });
const isAppend = hasFields({
  entries: (entries) => Array.isArray(entries) && entries.length > 0 && entries.every(isBytes),
  after: isOffset,
});

const ON_MACHINE = { role: 'client', mode: 'machine', isRepeatable: true } as const;
const ON_LOG = { role: 'client', mode: 'log', isRepeatable: true } as const;

export interface RemoteSession {
  readonly id: number;
  readonly timeoutMs: number;
}

/** The request is the timeout that the client needs. */
export const OPEN_SESSION: RemoteMethod<number, RemoteSession> = { ...ON_MACHINE, name: 'session', isRequest: isWhole };
/** The request is the log entry of a batch of commands. */
export const SUBMIT: RemoteMethod<Buffer, SubmitResponse> = { ...ON_MACHINE, name: 'submit', isRequest: isBytes };
export const QUERY: RemoteMethod<NamedQuery, Buffer> = { ...ON_MACHINE, name: 'query', isRequest: isQuery };
export const WATCH: RemoteMethod<NamedQuery, Buffer> = { ...ON_MACHINE, name: 'watch', isRequest: isQuery };

/** The response has the first offset, or the error, of each append. */
export const APPEND: RemoteMethod<readonly RemoteAppend[], (number | WireError)[]> = {
  ...ON_LOG,
  name: 'append',
  isRepeatable: false,
  isRequest: (appends) => Array.isArray(appends) && appends.length <= BATCH_CALLS && appends.every(isAppend),
};
export const GET: RemoteMethod<number, Entry | null> = { ...ON_LOG, name: 'get', isRequest: isWhole };
export const BOUNDS: RemoteMethod<null, LogBounds> = { ...ON_LOG, name: 'bounds', isRequest: () => true };
export const TRIM: RemoteMethod<number, void> = { ...ON_LOG, name: 'trim', role: 'member', isRequest: isWhole };
/** A stream of pages. Without `end`, it follows the log. */
export const READ: RemoteMethod<{ readonly from: number | null; readonly end: number | null }, readonly Entry[]> = {
  ...ON_LOG,
  name: 'read',
  isRequest: hasFields({ from: isOffset, end: isOffset }),
};
