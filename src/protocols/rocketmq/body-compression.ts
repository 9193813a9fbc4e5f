/** Clients compress large bodies. They are stored decompressed, so that every protocol can read them. */
import { decompressStream, decompressZlib } from '../../../storage/compression/index.ts';
import { ok, queueError } from '../../queue/service/index.ts';
import type { QueueError, Result } from '../../queue/service/index.ts';

export type BodyCompression = 'zlib' | 'gzip' | 'lz4' | 'zstd';

export function oversizedBody(bytes: number, bytesMax: number): QueueError {
  return queueError('too-large', `a body of ${bytes} bytes exceeds rocketmq.max.message.bytes (${bytesMax})`);
}

/** The limit applies before and after decompression. */
export function decompressBody(
  compression: BodyCompression | null,
  body: Uint8Array,
  bytesMax: number,
): Result<Uint8Array> {
  if (body.length > bytesMax) return oversizedBody(body.length, bytesMax);
  if (compression === null) return ok(body);
  const plain = compression === 'zlib' ? decompressZlib(body, bytesMax) : decompressStream(compression, body, bytesMax);
  return typeof plain === 'string' ? queueError('invalid', `the body cannot be decompressed: ${plain}`) : ok(plain);
}
