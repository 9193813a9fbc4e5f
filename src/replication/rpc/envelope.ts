/** What streams put into a post of the peer transport: a header and items, each a value of `value-codec.ts`. */
import type { StreamResult } from './stream.ts';
import { decodeValues } from './value-codec.ts';

export type Item =
  | {
      readonly kind: 'open';
      readonly stream: number;
      readonly method: string;
      readonly target: unknown;
      readonly body: unknown;
    }
  | { readonly kind: 'data'; readonly stream: number; readonly body: unknown }
  /** From the caller: it gives the stream up. */
  | { readonly kind: 'abort'; readonly stream: number }
  /** From the server. */
  | { readonly kind: 'end'; readonly stream: number; readonly result: StreamResult };

/** A piece of the encoding of a large item. It is alone in its envelope. */
export interface Fragment {
  readonly kind: 'fragment';
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

export type WireItem = Item | Fragment;

/** The server is called `leader` on the wire. */
export type Role = 'caller' | 'leader';

/** The first value of an envelope; items follow. */
export interface EnvelopeHeader {
  readonly from: Role;
  /** Chosen by the caller, and unique for its node. */
  readonly session: string;
  readonly sequence: number;
  /** Of the session for transfers. */
  readonly isCopy?: true;
}

/** As `sequence`: the session has ended. */
export const RESET = -1;

/** Throws unless the header and the items are well-formed. Their bodies are not checked. */
export function decodeEnvelope(bytes: Uint8Array): {
  readonly header: EnvelopeHeader;
  readonly items: readonly WireItem[];
} {
  const items = decodeValues(bytes);
  const header = items.shift() as Partial<EnvelopeHeader> | null | undefined;
  if (typeof header?.session !== 'string' || typeof header.sequence !== 'number') throw new TypeError('invalid header');
  for (const item of items) if (!isItem(item, header.from, items.length === 1)) throw new TypeError('invalid item');
  return { header: header as EnvelopeHeader, items: items as WireItem[] };
}

export function isItem(value: unknown, from: Role | undefined, mayBeFragment: boolean): boolean {
  const item = value as WireItem | null | undefined;
  if (item?.kind === 'fragment') return mayBeFragment && item.bytes instanceof Uint8Array;
  if (typeof item?.stream !== 'number') return false;
  if (item.kind === 'end') return from === 'leader' && ['ok', 'error'].includes(item.result?.kind);
  return item.kind === 'data' || (from === 'caller' && (item.kind === 'open' || item.kind === 'abort'));
}
