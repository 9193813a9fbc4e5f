/**
 * Applies quotas to one Kafka connection.
 *
 * A request waits for its quota as soon as its header has arrived. Its body stays in the socket, so TCP slows down a client that
 * ignores `throttle_time_ms` or gets no responses, and the request buffer stays free for others.
 */
import { API_TABLE, messageBytes } from '../../../kafka-wire/index.ts';
import type { FetchRequest, FetchResponse, FrameReader, QueueReceiveResponse } from '../../../kafka-wire/index.ts';
import type { Cost, QuotaAccount, Quotas } from '../../../security/index.ts';
import { Admission, costsOf } from '../../../server/index.ts';
import type { ClientLogin } from '../../../server/index.ts';

/** API key, version, correlation id and the length of the client id. */
const FIXED_HEADER_BYTES = 10;
/** A client that sleeps longer would not notice that its quota was raised. */
const THROTTLE_TIME_MAX = 60_000;
/** Requests whose responses count against `consumer_byte_rate`. */
const FETCHES: ReadonlySet<number> = new Set(
  [
    API_TABLE.fetch,
    API_TABLE.shareFetch,
    API_TABLE.queueReceive,
    API_TABLE.queuePeek,
    API_TABLE.messageFind,
    API_TABLE.messageGet,
    API_TABLE.halfCheckBacks,
  ].map(({ schema }) => schema.key),
);
const PUBLISHES: ReadonlySet<number> = new Set([
  API_TABLE.produce.schema.key,
  API_TABLE.halfPrepare.schema.key,
  API_TABLE.queueCommit.schema.key,
]);

export class ConnectionThrottle {
  readonly #quotas: Quotas;
  readonly #admission: Admission;
  #isAdmitted = false;
  #meter: RequestMeter | null = null;

  /** @param resume the waiting request may be read */
  constructor(login: ClientLogin, resume: () => void) {
    this.#quotas = login.security.quotas;
    this.#admission = new Admission(login, null, resume);
  }

  get isWaiting(): boolean {
    return this.#admission.isWaiting;
  }

  /** False while the next request of `frames` must wait. */
  admits(frames: FrameReader): boolean {
    if (this.#quotas.enabled && !this.#isAdmitted && !this.isWaiting) this.#admit(frames);
    return !this.isWaiting;
  }

  /** Call when the admitted request has been read. Null: no quota applies to it. */
  takeMeter(): RequestMeter | null {
    const meter = this.#meter;
    this.#meter = null;
    this.#isAdmitted = false;
    return meter;
  }

  close(): void {
    this.#admission.close();
  }

  #admit(frames: FrameReader): void {
    const fixed = frames.peek(FIXED_HEADER_BYTES);
    const idBytes = fixed?.bytes.length === FIXED_HEADER_BYTES ? fixed.bytes.readInt16BE(FIXED_HEADER_BYTES - 2) : 0;
    const header = idBytes > 0 ? frames.peek(FIXED_HEADER_BYTES + idBytes) : fixed;
    if (header === null || header.size < 2) return;
    const apiKey = header.bytes.readInt16BE(0);
    const traffic = PUBLISHES.has(apiKey) ? header.size : FETCHES.has(apiKey) ? 'consume' : null;
    this.#admission.identify(header.bytes.toString('utf8', FIXED_HEADER_BYTES));
    this.#isAdmitted = this.#admission.admit(traffic);
    const [{ account }, costs] = [this.#admission, costsOf(traffic)];
    if (this.#isAdmitted && account.claims(costs).length > 0)
      this.#meter = new RequestMeter(account, costs, traffic === 'consume');
  }
}

/** Charges what is known only once a request is handled: its time, and the records that a fetch returns. */
export class RequestMeter {
  readonly account: QuotaAccount;
  readonly #costs: readonly Cost[];
  readonly #isFetch: boolean;

  constructor(account: QuotaAccount, costs: readonly Cost[], isFetch: boolean) {
    this.account = account;
    this.#costs = costs;
    this.#isFetch = isFetch;
  }

  /** Shrinks a fetch, so that the wait after it stays below the client's request timeout. */
  decode(read: () => unknown): unknown {
    const request = this.account.timed(read);
    if (!this.#isFetch) return request;
    const fetch = request as FetchRequest;
    return { ...fetch, maxBytes: Math.min(fetch.maxBytes, this.account.allowance('consumer_byte_rate')) };
  }

  encode<Frame>(body: unknown, write: (body: unknown) => Frame): Frame {
    if (this.#isFetch)
      this.account.charge('consumer_byte_rate', recordBytes(body as FetchResponse | QueueReceiveResponse));
    const { throttleTimeMs: overloadMs = 0 } = body as { readonly throttleTimeMs?: number };
    const throttleTimeMs = Math.max(overloadMs, Math.min(THROTTLE_TIME_MAX, this.account.delayMs(this.#costs)));
    return this.account.timed(() => write({ ...(body as object), throttleTimeMs }));
  }
}

function recordBytes(body: FetchResponse | QueueReceiveResponse): number {
  if ('messages' in body) return body.messages.reduce((sum, message) => sum + messageBytes(message), 0);
  let bytes = 0;
  for (const { partitions } of body.responses) {
    for (const { records } of partitions) {
      for (const buffer of records instanceof Uint8Array ? [records] : (records ?? [])) bytes += buffer.length;
    }
  }
  return bytes;
}
