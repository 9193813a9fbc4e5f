/**
 * A frame's header in a cluster at the floor or above: a zero byte, which begins no protobuf message, and then the
 * items, each after its kind.
 *
 * ```
 *  1 append    group | term, progress id, previous offset and term, term start, high watermark, log start, round, batch count
 *                    | for each batch: base, end, term, bytes
 *  2 matched   group | term, progress id, round, verified end, log end, log start
 *  3 post      body
 *  4 other     a protobuf Item
 * ```
 * Numbers are big-endian u64. A group, a body and an Item follow their length, which is a varint.
 */
import protobuf from 'protobufjs/minimal.js';
import { groupId, NO_TERMS } from '../../../raft/index.ts';
import type { Append, AppendReply, ByteCount, Offset, Term } from '../../../raft/index.ts';
import { viewOf } from '../../../storage/index.ts';
import { flotilla } from '../../generated/peer.js';
import type { ByteWriter } from '../../platform/bytes/index.ts';
import { FrameError, named } from './frame-error.ts';
import { decodeItem, encodeItem } from './frame-item.ts';
import type { FrameItem } from './frame-item.ts';
import { checkBatches } from './message-decoder.ts';

export const FIXED_LAYOUT = 0;
const Kind = { Append: 1, Matched: 2, Post: 3, Other: 4 } as const;
const HIGH = 2 ** 32;
/** Of a safe integer. */
const HIGH_MAX = 2 ** 21 - 1;

function writeNumbers(writer: ByteWriter, ...values: readonly number[]): void {
  let at = writer.length;
  const view = writer.extend(8 * values.length);
  for (const value of values) {
    view.setUint32(at, value / HIGH);
    view.setUint32(at + 4, value);
    at += 8;
  }
}

const hasFixedLayout = ({ terms, removals }: Append): boolean => terms.length === 0 && removals === undefined;

export function writeFixedItem(writer: ByteWriter, item: FrameItem): void {
  if (item.kind === 'post') {
    writer.varint(Kind.Post);
    writer.bytes(item.body);
  } else if (item.kind === 'message' && item.message.kind === 'append' && hasFixedLayout(item.message)) {
    const { term, progressId, prevOffset, prevTerm, termStart, highWatermark, logStart, round, batches } = item.message;
    writer.varint(Kind.Append);
    writer.text(item.group);
    writeNumbers(
      writer,
      term,
      progressId,
      prevOffset,
      prevTerm,
      termStart,
      highWatermark,
      logStart,
      round,
      batches.length,
    );
    for (const batch of batches) writeNumbers(writer, batch.base, batch.end, batch.term, batch.bytes);
  } else if (
    item.kind === 'message' &&
    item.message.kind === 'append-reply' &&
    item.message.outcome.kind === 'matched'
  ) {
    const { term, progressId, round, logEnd, logStart } = item.message;
    writer.varint(Kind.Matched);
    writer.text(item.group);
    writeNumbers(writer, term, progressId, round, item.message.outcome.verifiedEnd, logEnd, logStart);
  } else {
    writer.varint(Kind.Other);
    writer.bytes(flotilla.peer.Item.encode(encodeItem(item)).finish());
  }
}

/** Reads the items of one header. Malformed bytes throw a {@link FrameError}, or an error of protobufjs or the view. */
export class FixedItemReader {
  readonly #reader: protobuf.Reader;
  readonly #view: DataView;

  constructor(header: Buffer) {
    this.#reader = protobuf.Reader.create(header);
    this.#reader.pos = 1;
    this.#view = viewOf(header);
  }

  all(): FrameItem[] {
    const items = [];
    while (this.#reader.pos < this.#reader.len) items.push(this.#item());
    return items;
  }

  #item(): FrameItem {
    const reader = this.#reader;
    const kind = reader.uint32();
    if (kind === Kind.Post) return { kind: 'post', body: reader.bytes() };
    if (kind === Kind.Other) return decodeItem(flotilla.peer.Item.decode(reader.bytes()));
    if (kind !== Kind.Append && kind !== Kind.Matched) throw new FrameError(`an item of unknown kind ${kind}`);
    const group = groupId(named(reader.string(), 'group'));
    return { kind: 'message', group, message: kind === Kind.Append ? this.#append() : this.#matched() };
  }

  #append(): Append {
    return checkBatches({
      kind: 'append',
      term: this.#number() as Term,
      progressId: this.#number(),
      prevOffset: this.#number() as Offset,
      prevTerm: this.#number() as Term,
      termStart: this.#number() as Offset,
      highWatermark: this.#number() as Offset,
      logStart: this.#number() as Offset,
      round: this.#number(),
      batches: this.#batches(),
      terms: NO_TERMS,
    });
  }

  #batches(): Append['batches'] {
    const batches = [];
    for (let left = this.#number(); left > 0; left -= 1)
      batches.push({
        base: this.#number() as Offset,
        end: this.#number() as Offset,
        term: this.#number() as Term,
        bytes: this.#number() as ByteCount,
        control: null,
      });
    return batches;
  }

  #matched(): AppendReply {
    return {
      kind: 'append-reply',
      term: this.#number() as Term,
      progressId: this.#number(),
      round: this.#number(),
      outcome: { kind: 'matched', verifiedEnd: this.#number() as Offset },
      logEnd: this.#number() as Offset,
      logStart: this.#number() as Offset,
    };
  }

  /** A safe integer that is not negative. */
  #number(): number {
    const high = this.#view.getUint32(this.#reader.pos);
    const low = this.#view.getUint32(this.#reader.pos + 4);
    this.#reader.pos += 8;
    if (high > HIGH_MAX) throw new FrameError(`a number beyond 2^53: ${high * HIGH + low}`);
    return Math.trunc(high * HIGH + low);
  }
}
