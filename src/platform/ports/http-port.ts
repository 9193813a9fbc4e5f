/**
 * The port through which a node serves HTTP.
 *
 * Real: `src/platform/runtime/node-http.ts` (node:http). Tests call {@link HttpAnswerer} directly.
 */
import type { CertificateSubject } from './network.ts';

/** The connection of a request. All its requests have the same object. */
export interface HttpSocket {
  readonly bytesIn: number;
  readonly bytesOut: number;
  destroy(): void;
  /** `listener` is called once, and later. */
  onClose(listener: () => void): void;
}

/** Gets the number of bytes received so far. Reading pauses until a promise that it returns resolves. */
export type BodyProgress = (bytes: number) => Promise<void> | null;

export interface HttpRequest {
  readonly socket?: HttpSocket;
  readonly method: string;
  /** Of the verified client certificate. */
  readonly certificateSubject?: CertificateSubject | undefined;
  /** Path and query as they were sent; at most what the server's header limit allows. From outside: check before use. */
  readonly target: string;
  /** `host:port` of the client. */
  readonly remote: string;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  /** Reads the body, once. Null: it is longer than `bytesMax`, or the client went away. A body that is not read is dropped. */
  readBody?(bytesMax: number, onProgress?: BodyProgress): Promise<Uint8Array | null>;
  /** True once the connection has closed. */
  isGone?(): boolean;
}

/** Sends part of a response, and waits for a slow client. Resolves to false once the connection has closed. */
export type HttpWrite = (text: string) => Promise<boolean>;

export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string;
  /** A function streams the body, which ends when its promise resolves. It is always called, and must not reject. */
  readonly body: string | Uint8Array | ((write: HttpWrite) => Promise<void>);
  /** More headers, such as `allow`. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Called when the operating system has the whole response, unless the connection closes first. */
  readonly onSent?: () => void;
}

export type HttpAnswerer = (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>;
