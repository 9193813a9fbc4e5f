/** The two reports of child jobs: a parent's wait, and the claim on each batch of its children (docs/internals/child-jobs.md). */
import type { FailurePolicy, Stage } from '../../../message/index.ts';
import { Decoder, Encoder } from '../index-store/index.ts';

/** The name finds the topic after a restore has changed its id. */
export interface NamedPartition {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
}

export interface OffsetSpan {
  readonly first: number;
  /** Inclusive. */
  readonly last: number;
}

export interface ChildBatch extends NamedPartition, OffsetSpan {}

export interface Wait extends Stage {
  readonly onFailure: FailurePolicy;
  /** The metadata clock when it began. An image that is older does not prove that a topic was deleted. */
  readonly knownAt: number;
  readonly batches: readonly ChildBatch[];
  /** The position in `batches` of each child, in the order of sending. */
  readonly order: readonly number[];
}

export interface Claim extends Pick<Wait, 'onFailure' | 'knownAt' | 'token'> {
  readonly parent: NamedPartition & { readonly offset: number };
  /** 1 for the children of a job that has no parent. */
  readonly depth: number;
}

export function encodeWait({ state, order, ...rest }: Wait): Uint8Array {
  const encoder = new Encoder(state.length + order.length + 256);
  encoder.text(JSON.stringify(rest));
  encoder.bytes(state);
  encoder.numbers(order);
  return encoder.finish();
}

export function decodeWait(data: Uint8Array): Wait {
  const decoder = new Decoder(data);
  const rest = JSON.parse(decoder.text()) as Omit<Wait, 'state' | 'order'>;
  return { ...rest, state: decoder.bytes(), order: decoder.numbers() };
}

export const encodeClaim = (claim: Claim): Uint8Array => Buffer.from(JSON.stringify(claim));
export const decodeClaim = (data: Uint8Array): Claim => JSON.parse(Buffer.from(data).toString()) as Claim;
