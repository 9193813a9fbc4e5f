/**
 * Appends as they come from a peer: checked against their bytes, told what their control batches say, and cut into the
 * batches that the core takes.
 */
import { assert, present } from '../../../raft/index.ts';
import type { Append, BatchPosition, Message } from '../../../raft/index.ts';
import { intactHeader } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import { asBuffer } from '../../../storage/index.ts';
import type { ReceiveBuffers, StoredBatch } from '../../../storage/index.ts';
import { controlOf, keepable } from './batch-bytes.ts';

/** An append whose bytes are what its header says. */
export interface ReceivedAppend {
  readonly kind: 'received';
  readonly message: Append;
  readonly batches: readonly { readonly bytes: Buffer; readonly header: BatchHeader }[];
}

/** Messages that a log which takes nothing must not see: it would keep their batches in memory. Their senders try again. */
export function bringsData(message: Message): boolean {
  return (
    message.kind === 'snapshot' || message.kind === 'reset' || (message.kind === 'append' && message.batches.length > 0)
  );
}

/**
 * The header of `batch`, or why it is not the batch that `position` describes. Its CRC is checked here, once on this node. The CRC
 * leaves base offset, length and term uncovered, so they are compared with the frame's header, which has its own.
 */
function checkedHeader(position: BatchPosition, batch: Buffer): BatchHeader | string {
  if (batch.length < position.bytes)
    return `batch at ${position.base} is truncated after ${batch.length} of ${position.bytes} bytes`;
  const header = intactHeader(batch);
  if (typeof header === 'string') return `batch at ${position.base}: ${header}`;
  const { baseOffset, lastOffsetDelta, term } = header;
  if (baseOffset !== position.base || baseOffset + lastOffsetDelta + 1 !== position.end || term !== position.term)
    return `batch at ${position.base} (term ${position.term}) has a different offset or term in its header`;
  return header;
}

/** Checks the batches of an append; a refusal says what is wrong with them. */
export function receiveAppend(
  message: Append,
  bytes: Uint8Array,
): ReceivedAppend | { readonly kind: 'invalid'; readonly reason: string } {
  const attachment = asBuffer(bytes);
  const batches = [];
  let positions: BatchPosition[] | null = null;
  let at = 0;
  for (const position of message.batches) {
    const batch = attachment.subarray(at, at + position.bytes);
    const header = checkedHeader(position, batch);
    if (typeof header === 'string') return { kind: 'invalid', reason: header };
    const control = controlOf(batch, header);
    if (control !== null) (positions ??= [...message.batches])[batches.length] = { ...position, control };
    batches.push({ bytes: batch, header });
    at += position.bytes;
  }
  if (at < bytes.length) return { kind: 'invalid', reason: `${bytes.length - at} trailing bytes after the batches` };
  return { kind: 'received', message: positions === null ? message : { ...message, batches: positions }, batches };
}

/** The stored form of the last `positions.length` batches of a received append. */
export function suffixOf(
  received: ReceivedAppend,
  positions: readonly BatchPosition[],
  pool: ReceiveBuffers | null,
): readonly StoredBatch[] {
  const skipped = received.batches.length - positions.length;
  assert(skipped >= 0, 'the core appends more than was received');
  return positions.map((position, index) => {
    const { bytes, header } = present(received.batches[skipped + index], 'received batch');
    assert(header.baseOffset === position.base, 'the core appends another batch than was received');
    return { position, bytes: keepable(bytes, pool), header, isFromLeader: true };
  });
}
