/** The `Http2` port: the server side of HTTP/2 on an accepted connection. Real: `src/platform/runtime/node-http2.ts`. */
import type { Connection, ConnectionHandler } from './network.ts';

export type Http2Headers = Readonly<Record<string, string>>;

/** One request and its response. Once it has closed, all methods do nothing. */
export interface Http2Stream {
  /** By lower-case name, with pseudo-headers such as `:path`. */
  readonly headers: Readonly<Record<string, string | number | readonly string[] | undefined>>;
  /** Starts reading the body. Until then, flow control holds the client back. */
  read(onData: (chunk: Buffer) => void, onEnd: () => void): void;
  /** Call it once, before `write` and `end`. */
  respond(headers: Http2Headers): void;
  /** `written` is called once the chunk is sent or dropped. */
  write(chunk: Uint8Array, written: () => void): void;
  /** What the client still sends is discarded. */
  end(trailers: Http2Headers): void;
  /** `listener` is called once, however the stream ends. */
  onClose(listener: () => void): void;
}

export interface Http2Options {
  /** Most concurrent streams. */
  readonly streamsMax: number;
  /** Accept TLS as well as plaintext, with a self-signed certificate. For a connection that is not encrypted already. */
  readonly selfSignedTls: boolean;
  onStream(stream: Http2Stream): void;
  /** The client broke the rules of HTTP/2 or TLS. The connection closes. */
  onError(reason: string): void;
}

export interface Http2 {
  /** Pass the events of `connection` to the result. */
  serve(connection: Connection, options: Http2Options): ConnectionHandler;
}
