/** Clients compress large bodies. They are stored decompressed, so that every protocol can read them. */
import { decompressStream, decompressZlib } from '../../../storage/compression/index.ts';
import { ok, queueError } from '../../queue/service/index.ts';
import type { Result } from '../../queue/service/index.ts';

export type BodyCompression = 'zlib' | 'gzip' | 'lz4' | 'zstd';

export function decompressBody(compression: BodyCompression, body: Uint8Array, bytesMax: number): Result<Uint8Array> {
  const plain = compression === 'zlib' ? decompressZlib(body, bytesMax) : decompressStream(compression, body, bytesMax);
  return typeof plain === 'string' ? queueError('invalid', `the body cannot be decompressed: ${plain}`) : ok(plain);
}
