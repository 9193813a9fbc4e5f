/** One gRPC call on an HTTP/2 stream: holds its request's bytes, and sends its responses and its final status. */
import { ChunkBuffer } from '../../../platform/bytes/index.ts';
import type { Http2Stream } from '../../../platform/ports/index.ts';
import type { ClientConnection } from '../../../server/index.ts';
import { frame, GRPC_STATUS } from './framing.ts';
import type { Encoder, GrpcFault } from './framing.ts';

/** The stream, its promises and its timers. */
const CALL_OVERHEAD = 4096;
const RESPONSE_HEADERS = { ':status': '200', 'content-type': 'application/grpc', 'grpc-accept-encoding': 'identity' };
const TIMEOUT_UNITS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

export class Call {
  /** The request's bytes that are not decoded yet. */
  readonly input = new ChunkBuffer();
  /** The memory that it takes while it is open. */
  readonly bytes: number;
  readonly #stream: Http2Stream;
  readonly #connection: ClientConnection;
  readonly #listeners: (() => void)[] = [];
  #hasResponded = false;
  #isOver = false;

  constructor(stream: Http2Stream, connection: ClientConnection) {
    this.#stream = stream;
    this.#connection = connection;
    this.bytes = Object.entries(stream.headers).reduce(
      (sum, [name, value]) => sum + name.length + String(value).length,
      CALL_OVERHEAD,
    );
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

  send<Message>(encoder: Encoder<Message>, message: Message): void {
    if (this.#isOver) return;
    const bytes = frame(encoder, message);
    this.#respond();
    this.#connection.noteUnsent(bytes.length);
    this.#stream.write(bytes, () => this.#connection.noteUnsent(-bytes.length));
  }

  end(): void {
    this.#end({ 'grpc-status': String(GRPC_STATUS.ok) });
  }

  fail(reason: GrpcFault): void {
    if (this.#isOver) return;
    this.#connection.report(reason.message);
    const message = reason.message.slice(0, 500).replaceAll(/[^ -$&-~]/g, '?');
    this.#end({ 'grpc-status': String(reason.status), 'grpc-message': message });
  }

  /** Ends it without a response, because the stream is gone. */
  abandon(): void {
    this.#isOver = true;
    for (const listener of this.#listeners.splice(0)) listener();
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
