/**
 * The simulator's stand-in for HTTP/1.1 and HTTP/2, which Node implements outside the ports. Streams share a simulated connection, so
 * requests and responses are delayed, cut and lost like any other bytes. There is no flow control.
 *
 * ```
 *  frame: payload length (u32) | stream (u32) | type (u8) | payload        headers and trailers are JSON
 * ```
 */
import type { Connection, Http2, Http2Headers, Http2Stream } from '../../src/platform/ports/index.ts';
import { WireClient } from './wire-client.ts';

const [HEADERS, DATA, END, RESET] = [0, 1, 2, 3];
const PREFIX_BYTES = 9;
/** Of a request's frames, as in HTTP/2. */
const DATA_BYTES_MAX = 16_384;

function frameOf(stream: number, type: number, payload: Uint8Array | Http2Headers = {}): Uint8Array[] {
  const bytes = payload instanceof Uint8Array ? payload : Buffer.from(JSON.stringify(payload));
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(bytes.length, 0);
  prefix.writeUInt32BE(stream, 4);
  prefix.writeUInt8(type, 8);
  return [prefix, bytes];
}

const headersOf = (payload: Buffer): Http2Headers => JSON.parse(payload.toString()) as Http2Headers;

/** Returns the function that takes the connection's bytes. */
function frameReader(onFrame: (stream: number, type: number, payload: Buffer) => void): (chunk: Buffer) => void {
  let input: Buffer = Buffer.alloc(0);
  return (chunk) => {
    input = input.length === 0 ? chunk : Buffer.concat([input, chunk]);
    while (input.length >= PREFIX_BYTES && input.length >= PREFIX_BYTES + input.readUInt32BE(0)) {
      const frame = input.subarray(0, PREFIX_BYTES + input.readUInt32BE(0));
      input = input.subarray(frame.length);
      onFrame(frame.readUInt32BE(4), frame.readUInt8(8), frame.subarray(PREFIX_BYTES));
    }
  };
}

class ServedStream implements Http2Stream {
  readonly headers: Http2Headers;
  readonly #connection: Connection;
  readonly #id: number;
  /** Null is the end of the request. */
  readonly #unread: (Buffer | null)[] = [];
  readonly #listeners: (() => void)[] = [];
  #reader: ((chunk: Buffer | null) => void) | null = null;
  #closed = false;

  constructor(connection: Connection, id: number, headers: Http2Headers) {
    this.headers = headers;
    this.#connection = connection;
    this.#id = id;
  }

  push(chunk: Buffer | null): void {
    if (this.#reader === null) this.#unread.push(chunk);
    else if (!this.#closed) this.#reader(chunk);
  }

  read(onData: (chunk: Buffer) => void, onEnd: () => void): void {
    this.#reader = (chunk) => (chunk === null ? onEnd() : onData(chunk));
    for (const chunk of this.#unread.splice(0)) this.push(chunk);
  }

  respond(headers: Http2Headers): void {
    if (!this.#closed) this.#connection.write(frameOf(this.#id, HEADERS, headers));
  }

  write(chunk: Uint8Array, written: () => void): void {
    if (this.#closed) written();
    else this.#connection.writeThen(frameOf(this.#id, DATA, chunk), written);
  }

  end(trailers: Http2Headers): void {
    if (!this.#closed) this.#connection.write(frameOf(this.#id, END, trailers));
    this.close();
  }

  onClose(listener: () => void): void {
    if (this.#closed) listener();
    else this.#listeners.push(listener);
  }

  close(): void {
    this.#closed = true;
    for (const listener of this.#listeners.splice(0)) listener();
  }
}

export const framedHttp2: Http2 = {
  serve(connection, { onStream }) {
    const streams = new Map<number, ServedStream>();
    const onData = frameReader((id, type, payload) => {
      if (type === RESET) return streams.get(id)?.close();
      if (type !== HEADERS) return streams.get(id)?.push(type === DATA ? payload : null);
      const stream = new ServedStream(connection, id, headersOf(payload));
      streams.set(id, stream);
      stream.onClose(() => streams.delete(id));
      onStream(stream);
    });
    return { onData, onDrain: () => undefined, onClose: () => streams.forEach((stream) => stream.close()) };
  },
};

export interface StreamRequest {
  readonly headers: Http2Headers;
  readonly body: Uint8Array;
  /** The request does not end with `body`. */
  readonly staysOpen?: boolean;
  /** Gets each chunk as the server wrote it. */
  readonly onData: (chunk: Buffer) => void;
}

export interface OpenStream {
  /** Resolves to the response's headers and trailers, or to those that came before `cancel`. */
  readonly ended: Promise<Http2Headers>;
  cancel(): void;
}

export class StreamClient extends WireClient {
  readonly #streams = new Map<number, (type: number, payload: Buffer) => void>();
  readonly #read = frameReader((id, type, payload) => this.#streams.get(id)?.(type, payload));
  #opened = 0;

  protected stream({ headers, body, staysOpen = false, onData }: StreamRequest): OpenStream {
    const id = (this.#opened += 1);
    const data = Array.from({ length: Math.ceil(body.length / DATA_BYTES_MAX) || 1 }, (_, index) =>
      frameOf(id, DATA, body.subarray(index * DATA_BYTES_MAX, (index + 1) * DATA_BYTES_MAX)),
    );
    this.write(...frameOf(id, HEADERS, headers), ...data.flat(), ...(staysOpen ? [] : frameOf(id, END)));
    const ended = this.pending<Http2Headers>((resolve) => {
      const received = {};
      this.#streams.set(id, (type, payload) => {
        if (type === DATA) return onData(payload);
        Object.assign(received, headersOf(payload));
        if (type === HEADERS) return;
        this.#streams.delete(id);
        resolve(received);
      });
    });
    const cancel = (): void => {
      this.write(...frameOf(id, RESET));
      this.#streams.get(id)?.(RESET, Buffer.from('{}'));
    };
    return { ended, cancel };
  }

  protected override read(chunk: Buffer): void {
    this.#read(chunk);
  }
}
