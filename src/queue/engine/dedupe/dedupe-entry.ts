/** What deduplication logs, in control entries of the kind `dedupe`. Each is its position in `TYPES`, then its fields. */
import { present } from '../../../../raft/index.ts';
import type { Decoder, Encoder } from '../index-store/index.ts';
import type { IdRows } from './id-rows.ts';

/** Three numbers for each duplicate: its offset, and the partition and offset of the first message with its id. */
export type Duplicates = readonly number[];
export const DUPLICATE_WIDTH = 3;

export type DedupeEvent =
  /** On partition 0: drops the chunks below `keepFrom`, then adds rows to a chunk. */
  | { readonly type: 'ids'; readonly keepFrom: number; readonly chunk: number; readonly rows: IdRows }
  /** Decides the messages of the batch at `base` below `end`: the duplicates are finished, and the others are released. */
  | {
      readonly type: 'verdict';
      readonly base: number;
      readonly end: number;
      readonly time: number;
      readonly duplicates: Duplicates;
    }
  /** The transaction of the batch at `base` was aborted, so its messages are finished without a claim. */
  | { readonly type: 'aborted'; readonly base: number; readonly end: number }
  /** Later messages have replaced these debounced ones. */
  | { readonly type: 'replaced'; readonly offsets: readonly number[] };

/** It belongs to the partition, so its `id` names no subscription. */
export interface DedupeEntry {
  readonly kind: 'dedupe';
  readonly id: number;
  readonly event: DedupeEvent;
}

const TYPES = ['ids', 'verdict', 'replaced', 'aborted'] as const;

export function writeDedupeEvent(encoder: Encoder, event: DedupeEvent): void {
  encoder.number(TYPES.indexOf(event.type));
  switch (event.type) {
    case 'ids':
      encoder.number(event.keepFrom);
      encoder.number(event.chunk);
      return encoder.bytes(event.rows);
    case 'verdict':
      for (const value of [event.base, event.end, event.time]) encoder.number(value);
      return encoder.numbers(event.duplicates);
    case 'replaced':
      return encoder.numbers(event.offsets);
    case 'aborted':
      encoder.number(event.base);
      return encoder.number(event.end);
  }
}

export function readDedupeEvent(decoder: Decoder): DedupeEvent {
  const type = present(TYPES[decoder.number()], 'the type of a deduplication entry');
  switch (type) {
    case 'ids':
      return { type, keepFrom: decoder.number(), chunk: decoder.number(), rows: decoder.bytes() };
    case 'verdict':
      return {
        type,
        base: decoder.number(),
        end: decoder.number(),
        time: decoder.number(),
        duplicates: decoder.numbers(),
      };
    case 'replaced':
      return { type, offsets: decoder.numbers() };
    case 'aborted':
      return { type, base: decoder.number(), end: decoder.number() };
  }
}
