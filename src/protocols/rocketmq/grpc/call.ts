/** One gRPC call on an HTTP/2 stream: reads its request messages, and sends its responses and its final status. */
import type { Http2Stream } from '../../../platform/ports/index.ts';
import { fault, frame, FrameReader, GRPC_STATUS } from './framing.ts';
import type { Encoder, GrpcFault } from './framing.ts';

/** The bytes of a connection's requests in progress and unsent responses. */
export interface Buffered {
  bytes: number;
}

export const BUFFERED_BYTES_MAX = 64 << 20;

const RESPONSE_HEADERS = { ':status': '200', 'content-type': 'application/grpc', 'grpc-accept-encoding': 'identity' };
const TIMEOUT_UNITS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };
const OVERLOADED = fault(
  GRPC_STATUS.resourceExhausted,
  `the connection has more than ${BUFFERED_BYTES_MAX} bytes of requests and responses in progress`,
);

export class Call {
  readonly #stream: Http2Stream;
  readonly #buffered: Buffered;
  readonly #onFault: (fault: GrpcFault) => void;
  readonly #listeners: (() => void)[] = [];
  #requestBytes = 0;
  #hasResponded = false;
  #isOver = false;

  constructor(stream: Http2Stream, buffered: Buffered, onFault: (fault: GrpcFault) => void) {
    this.#stream = stream;
    this.#buffered = buffered;
    this.#onFault = onFault;
    stream.onClose(() => this.abandon());
  }

  /** It was ended or cancelled. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** The client's deadline, counted from the start of the call. */
  get timeoutMs(): number {
    const [, amount, unit = ''] = /^(\d{1,8})([HMSmun])$/.exec(this.header('grpc-timeout') ?? '') ?? [];
    return amount === undefined ? Infinity : Number(amount) * (TIMEOUT_UNITS[unit] ?? 1);
  }

  header(name: string): string | null {
    const value = this.#stream.headers[name];
    return typeof value === 'string' ? value : null;
  }

  onOver(listener: () => void): void {
    if (this.#isOver) listener();
    else this.#listeners.push(listener);
  }

  /** Each message counts as buffered until `processed` is called for it. */
  read(bytesMax: number, onMessage: (bytes: Buffer, processed: () => void) => void, onEnd: () => void): void {
    const reader = new FrameReader(bytesMax);
    const onData = (chunk: Buffer): void => {
      if (this.#isOver) return;
      reader.push(chunk);
      this.#setRequestBytes(reader.buffered);
      if (this.#buffered.bytes > BUFFERED_BYTES_MAX) return this.fail(OVERLOADED);
      for (let next = reader.next(); next !== null && !this.isOver; next = reader.next()) {
        if ('kind' in next) return this.fail(next);
        this.#setRequestBytes(reader.buffered);
        onMessage(next, this.#hold(next.length));
      }
    };
    this.#stream.read(onData, () =>
      reader.buffered === 0 ? onEnd() : this.fail(fault(GRPC_STATUS.internal, 'the request ends inside a message')),
    );
  }

  send<Message>(encoder: Encoder<Message>, message: Message): void {
    if (this.#isOver) return;
    const bytes = frame(encoder, message);
    this.#respond();
    this.#stream.write(bytes, this.#hold(bytes.length));
  }

  end(): void {
    this.#end({ 'grpc-status': String(GRPC_STATUS.ok) });
  }

  fail(reason: GrpcFault): void {
    if (this.#isOver) return;
    this.#onFault(reason);
    const message = reason.message.slice(0, 500).replaceAll(/[^ -$&-~]/g, '?');
    this.#end({ 'grpc-status': String(reason.status), 'grpc-message': message });
  }

  /** Ends it without a response, because the stream is gone. */
  abandon(): void {
    this.#isOver = true;
    this.#setRequestBytes(0);
    for (const listener of this.#listeners.splice(0)) listener();
  }

  #hold(bytes: number): () => void {
    this.#buffered.bytes += bytes;
    return () => void (this.#buffered.bytes -= bytes);
  }

  #setRequestBytes(bytes: number): void {
    this.#buffered.bytes += bytes - this.#requestBytes;
    this.#requestBytes = bytes;
  }

  #respond(): void {
    if (!this.#hasResponded) this.#stream.respond(RESPONSE_HEADERS);
    this.#hasResponded = true;
  }

  #end(trailers: Readonly<Record<string, string>>): void {
    if (this.#isOver) return;
    this.#respond();
    this.#stream.end(trailers);
    this.abandon();
  }
}
