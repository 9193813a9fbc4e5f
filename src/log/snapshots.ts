/** The snapshot files of one log. Their state is a length, the group's own facts as JSON, and then the application's bytes. */
import type { SnapshotMeta } from '../../raft/index.ts';
import { readJson } from '../../storage/index.ts';
import type { SnapshotFiles } from '../../storage/index.ts';
import { damagedError } from './errors.ts';
import { isFacts } from './ledger.ts';
import type { Facts } from './ledger.ts';

const LENGTH_BYTES = 4;

export function encodeFacts(facts: Facts): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(LENGTH_BYTES), Buffer.from(JSON.stringify(facts))]);
  bytes.writeUInt32BE(bytes.length - LENGTH_BYTES);
  return bytes;
}

export async function readFacts(files: SnapshotFiles, meta: SnapshotMeta): Promise<Facts> {
  const head = Buffer.from(await files.read(meta, 0, LENGTH_BYTES));
  const facts =
    head.length < LENGTH_BYTES ? null : readJson(await files.read(meta, LENGTH_BYTES, head.readUInt32BE(0)));
  if (!isFacts(facts))
    throw damagedError(`the snapshot at offset ${meta.last.end} has a header that this version does not know`);
  return facts;
}

export async function* withoutFacts(chunks: AsyncIterable<Buffer>): AsyncGenerator<Uint8Array, void> {
  let skip: number | null = null;
  for await (const chunk of chunks) {
    skip ??= LENGTH_BYTES + chunk.readUInt32BE(0);
    if (skip < chunk.length) yield chunk.subarray(skip);
    skip = Math.max(0, skip - chunk.length);
  }
}
