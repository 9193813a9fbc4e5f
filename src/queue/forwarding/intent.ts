/**
 * An intent fixes which messages form a batch, where it goes, and under which sequence. It is committed as a note of the source
 * subscription before the batch is sent, so a later leader sends the same batch.
 */
import type { ForwardSequence } from '../../message/index.ts';
import type { Subscription } from '../engine/index.ts';
import type { PartitionRef } from '../service/index.ts';

export interface Intent extends ForwardSequence {
  readonly target: PartitionRef;
  /** See `AppendRequest`. */
  readonly targetTerm: number;
  readonly metadataOffset: number;
  readonly offsets: readonly number[];
}

const PREFIX = 'forward/';

/** A subscription has at most one intent for each target partition. */
export function intentKey({ topicId, partition }: PartitionRef): string {
  return `${PREFIX}${topicId}/${partition}`;
}

export function encodeIntent(intent: Intent): Uint8Array {
  return Buffer.from(JSON.stringify(intent));
}

function decodeIntent(note: Uint8Array): Intent {
  return JSON.parse(Buffer.from(note).toString()) as Intent;
}

export function intentFor({ notes }: Subscription, target: PartitionRef): Intent | null {
  const note = notes.get(intentKey(target));
  return note === undefined ? null : decodeIntent(note);
}

export function allIntents({ notes }: Subscription): readonly Intent[] {
  return [...notes].filter(([key]) => key.startsWith(PREFIX)).map(([, note]) => decodeIntent(note));
}
