/**
 * The optional part of the `Disk` and `Network` ports that sends a file's bytes to a socket without reading them.
 *
 * Real: `src/platform/runtime/sendfile-disk.ts`. Simulated: `chaos/sim/sim-file-pages.ts`.
 */

/** A plaintext socket. Only the ports look inside. */
export interface SocketSink {
  /** Valid in this turn only. Negative once the socket is closed. */
  descriptor(): number;
  /** Set during a send. The network calls it when the socket has closed. */
  onClose: (() => void) | null;
}

/** What one open file has written to the page cache. */
export interface FilePages {
  /** Fewer bytes are cheaper to copy. */
  readonly sendBytesMin: number;
  /**
   * Whether the cache still holds these bytes as this handle wrote them, so that they need no checksum. Never waits for the disk.
   * Always false once the handle is closed, or was truncated after a write.
   */
  areIntact(position: number, length: number): boolean;
  /**
   * Resolves to the number of bytes that the socket took without waiting, or to null if the socket or the disk failed.
   * The socket must have nothing queued, and the file must stay open, until then. A later truncation does not change what was sent.
   */
  send(sink: SocketSink, position: number, length: number): Promise<number | null>;
}

/** `log-changed`: the batches may no longer be in the log. `log-failed`: the log is damaged or unreadable. */
export type RegionLoss = 'log-changed' | 'log-failed';

/** Whole batches in a segment file. It holds neither memory nor a descriptor. `from` and `to` count from its start, and nothing rejects. */
export interface FileRegion {
  readonly length: number;
  readonly records: number;
  /** Unless `isIntact`, send nothing more before `load` has succeeded. */
  send(sink: SocketSink, from: number, to: number): Promise<{ readonly sent: number; readonly isIntact: boolean }>;
  /** Null if the bytes are no longer intact. */
  copy(from: number, to: number): Promise<Uint8Array | null>;
  /** Reads and checks all of it. */
  load(): Promise<Uint8Array | RegionLoss>;
}

export type Sendable = Uint8Array | FileRegion;
