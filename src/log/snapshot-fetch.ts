/** Fetches a peer's snapshot in place of damaged batches that the peers have trimmed. Raft sends one only to a log that ends too early. */
import { byteCount } from '../../raft/index.ts';
import type { NodeId, SnapshotMeta } from '../../raft/index.ts';
import { isName, isWhole } from '../../storage/index.ts';
import type { SnapshotFiles } from '../../storage/index.ts';
import { hasFields } from '../replication/rpc/index.ts';
import type { RpcResult, StreamMethod } from '../replication/rpc/index.ts';
import type { Group } from './contract.ts';

const CHUNK_TIMEOUT_MS = 10_000;

export interface ChunkRequest {
  readonly name: string;
  /** The snapshot must end above this offset. */
  readonly above: number;
  readonly position: number;
}

/** `none`: the node has no such snapshot, and cannot make one. `later`: it may have one soon. */
export type ChunkResponse = { readonly meta: SnapshotMeta; readonly bytes: Uint8Array } | 'none' | 'later';

export const SNAPSHOT_CHUNK: StreamMethod<ChunkRequest, RpcResult<ChunkResponse>> = {
  name: 'log.snapshot-chunk',
  isRequest: hasFields({ name: isName, above: isWhole, position: isWhole }),
};

/** Rejects with the error of `receive`. */
export async function fetchSnapshot(
  group: Group,
  node: NodeId,
  above: number,
  receive: SnapshotFiles['receive'],
): Promise<'stored' | 'none' | 'later'> {
  const { host, settings, replica } = group;
  for (let position = 0; ;) {
    const request = { name: settings.name, above, position };
    const { value: chunk = 'later' } = await host.rpc.streams.transfer(node, SNAPSHOT_CHUNK, request, CHUNK_TIMEOUT_MS);
    if (typeof chunk === 'string') return chunk;
    // Only below the high watermark is this log known to continue the snapshot.
    if (group.stopped !== null || chunk.meta.last.end > replica.highWatermark) return 'later';
    const next = await receive(chunk.meta, byteCount(position), chunk.bytes);
    if (next === chunk.meta.bytes) return 'stored';
    // The peer has taken a newer one.
    if (next <= position) return 'later';
    position = next;
  }
}
