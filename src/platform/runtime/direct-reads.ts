/**
 * Reads a TCP socket straight into its receiver's memory.
 *
 * Node allocates 64 KiB for every read, so a frame of 1 MiB costs 16 reads, 16 buffers to collect and a copy. Its `onread` option
 * avoids that, but cannot be set on an accepted socket. This sets the same fields, when a connection first carries a large frame.
 * A TLS socket, or a Node without those fields, keeps its ordinary reads.
 */
import type { Socket } from 'node:net';

const ONREAD_FIELDS = ['kBuffer', 'kBufferGen', 'kBufferCb'];

/** For reads without a target. All sockets share it, because it is copied before the next read. */
const SCRATCH = Buffer.allocUnsafeSlow(64 * 1024);

interface Internals {
  readonly _handle?: { useUserBuffer?(buffer: Buffer): void } | null;
  [field: symbol]: unknown;
}

/** Call it between two reads. Chunks still arrive as `data` events. `target` is asked before each read. */
export function readDirectly(socket: Socket, target: () => Buffer | null): void {
  const internals = socket as Socket & Internals;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, next, callback] = ONREAD_FIELDS.map((name) => symbols.find(({ description }) => description === name));
  if (buffer === undefined || next === undefined || callback === undefined) return;
  if ('encrypted' in socket || internals._handle?.useUserBuffer === undefined) return;
  // The target is for the receiver's next bytes, and those may still wait in a paused stream.
  internals[next] = (): Buffer => (socket.readableLength === 0 ? target() : null) ?? SCRATCH;
  internals[callback] = (bytes: number, into: Buffer): boolean =>
    socket.push(into === SCRATCH ? copyOf(SCRATCH, bytes) : into.subarray(0, bytes));
  internals[buffer] = SCRATCH;
  internals._handle.useUserBuffer(SCRATCH);
}

/** Not from Node's pool: the receiver may keep it. */
function copyOf(source: Buffer, bytes: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes);
  source.copy(copy, 0, 0, bytes);
  return copy;
}
