/**
 * What can go wrong for a client: one error class, told apart by `kind`.
 *
 *   unreachable  no address answered; `addresses` were tried          timeout   nobody answered in time
 *   refused      the cluster said no: `code` is Kafka's error name    closed    the client itself was closed
 *   protocol     the other side does not speak Kafka, or not a version that we know
 *   tls          one side rejected the other's certificate or TLS version
 */
import { ERROR_CODES, errorName } from '../kafka-wire/index.ts';
import type { ErrorName } from '../kafka-wire/index.ts';
import { shareIdentity } from './error-identity.ts';

export type ClientErrorKind = 'unreachable' | 'timeout' | 'refused' | 'closed' | 'protocol' | 'tls';

export class ClientError extends Error {
  override readonly name = 'ClientError';
  readonly kind: ClientErrorKind;
  /** `host:port` of all that were tried; empty where that says nothing. */
  readonly addresses: readonly string[];
  /** Kafka's name of the refusal; null for other kinds. */
  readonly code: ErrorName | null;
  /** Tells apart refusals with the same `code`, for the CLI's requests about nodes and mirrors. */
  declare readonly reason?: string;

  constructor(
    kind: ClientErrorKind,
    message: string,
    about: {
      readonly addresses?: readonly string[];
      readonly code?: ErrorName;
      readonly reason?: string;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, about.cause === undefined ? undefined : { cause: about.cause });
    this.kind = kind;
    this.addresses = about.addresses ?? [];
    this.code = about.code ?? null;
    if (about.reason !== undefined) this.reason = about.reason;
  }

  /** True: the same request may succeed later or elsewhere. */
  get retriable(): boolean {
    if (this.kind === 'refused') return this.code !== null && ERROR_CODES[this.code].retriable;
    return this.kind === 'unreachable' || this.kind === 'timeout';
  }
}
shareIdentity(ClientError, 'ClientError');

/** The error for a Kafka error code, 0 excluded. `what` was asked for; `detail` is what the broker said of it. */
export function refusal(code: number, what: string, detail: string | null = null, reason = ''): ClientError {
  const name = errorName(code) ?? 'UNKNOWN_SERVER_ERROR';
  return new ClientError('refused', `${what}: ${name}${detail === null || detail === '' ? '' : ` (${detail})`}`, {
    code: name,
    ...(reason !== '' && { reason }),
  });
}

/** Every such refusal has these words, whatever its code. */
export const lacksMemory = ({ message }: ClientError): boolean => message.includes('no memory for more');

/**
 * For one call: true at a refusal for memory that no other node can make up for. After a refused connection the call tries once more,
 * so it ends when it comes back to nodes that have all refused it.
 */
export function untilNoMemory(): (error: ClientError) => boolean {
  let refused: readonly string[] = [];
  return (error) => {
    if (!lacksMemory(error)) return false;
    if (error.kind === 'refused' || error.addresses.every((address) => refused.includes(address))) return true;
    refused = [...refused, ...error.addresses];
    return false;
  };
}

/** Throws {@link refusal} unless `code` is 0. */
export function refuseUnlessOk(code: number, what: string, detail: string | null = null, reason = ''): void {
  if (code !== 0) throw refusal(code, what, detail, reason);
}
