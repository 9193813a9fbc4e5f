/** The connection of a protocol client in the simulator. A call that is open when the connection closes rejects with `ConnectionClosed`. */
import type { Connection, Network } from '../../src/platform/ports/index.ts';

export class ConnectionClosed extends Error {
  override readonly name = 'ConnectionClosed';
}

export abstract class WireClient {
  /** `local` if the client closed it. */
  closeReason: string | null = null;
  /** The broker has said why it will close the connection, or was asked to. */
  expectsClose = false;
  protected isReading = true;
  onClose: () => void = () => undefined;
  #connection: Connection | null = null;
  #corked: Uint8Array[] | null = null;
  #connecting: { cancel(): void } | null = null;
  readonly #open = new Set<(error: ConnectionClosed) => void>();

  get closed(): boolean {
    return this.closeReason !== null;
  }

  connect(network: Network, host: string, port: number): Promise<this> {
    return this.pending((resolve) => {
      const onClose = (reason: string): void => this.abandon(reason);
      const opened = (connection: Connection) => {
        [this.#connection, this.#connecting] = [connection, null];
        resolve(this);
        return { onData: (chunk: Buffer) => this.closed || this.read(chunk), onDrain: () => undefined, onClose };
      };
      this.#connecting = network.connect(host, port, opened, onClose);
    });
  }

  write(...buffers: readonly Uint8Array[]): void {
    if (this.#corked === null) this.#connection?.write(buffers);
    else this.#corked.push(...buffers);
  }

  /** What is written from now on leaves in one piece at {@link end}. */
  cork(): void {
    this.#corked ??= [];
  }

  setReading(isReading: boolean): void {
    this.isReading = isReading;
    if (isReading) this.#connection?.resume();
    else this.#connection?.pause();
  }

  /** Sends what was written, then closes. */
  end(): void {
    if (this.#corked !== null) this.#connection?.write(this.#corked.splice(0));
    this.#connection?.end();
    this.abandon('local');
  }

  destroy(): void {
    this.#connection?.destroy();
    this.abandon('local');
  }

  protected abstract read(chunk: Buffer): void;

  protected pending<T>(start: (resolve: (value: T) => void) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.closed) return reject(new ConnectionClosed('the connection is closed'));
      this.#open.add(reject);
      start((value) => {
        this.#open.delete(reject);
        resolve(value);
      });
    });
  }

  protected abandon(reason: string): void {
    if (this.closed) return;
    this.closeReason = reason;
    this.#connecting?.cancel();
    this.onClose();
    for (const reject of this.#open) reject(new ConnectionClosed(reason));
  }
}
