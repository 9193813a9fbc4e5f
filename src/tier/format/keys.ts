/**
 * The keys of a partition's objects: `<tier id>/<partition>/<end offset>-<digest>.<chunk | index1 | index2>`.
 *
 * The offset has a fixed width, so a listing is in the order of the log. The digest is the SHA-256 of the contents, so a key
 * is never written with other contents, and a late or repeated PUT does no harm.
 */

/** Where one partition's objects are. */
export interface TierPlace {
  readonly tierId: string;
  readonly partition: number;
}

/** Identifies a chunk or an index within a partition. */
export interface ObjectName {
  /** One past the last offset that it holds or describes. */
  readonly end: number;
  /** SHA-256 in hex. */
  readonly digest: string;
}

export type TierKey = TierPlace & ObjectName & { readonly kind: 'chunk' | 'index' };

const OFFSET_DIGITS = 16;
const KEY = /^([^/]+)\/(0|[1-9]\d{0,9})\/(\d{16})-([0-9a-f]{64})\.(chunk|index[12])$/;

export const isDigest = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value);

export const tierPrefix = (tierId: string): string => `${tierId}/`;
export const partitionPrefix = ({ tierId, partition }: TierPlace): string => `${tierId}/${partition}/`;

/** Sorts after the keys of all objects that end below `end`, and before the partition's other keys. */
export function offsetPrefix(place: TierPlace, end: number): string {
  return partitionPrefix(place) + String(end).padStart(OFFSET_DIGITS, '0');
}

export function chunkKey(place: TierPlace, { end, digest }: ObjectName): string {
  return `${offsetPrefix(place, end)}-${digest}.chunk`;
}

/** Both copies have the same contents. */
export function indexKeys(place: TierPlace, { end, digest }: ObjectName): readonly [string, string] {
  const stem = `${offsetPrefix(place, end)}-${digest}`;
  return [`${stem}.index1`, `${stem}.index2`];
}

/** Null for any other object in the store. */
export function parseKey(key: string): TierKey | null {
  const [, tierId, partition, end, digest, suffix] = KEY.exec(key) ?? [];
  if (tierId === undefined || digest === undefined || !Number.isSafeInteger(Number(end))) return null;
  return {
    tierId,
    partition: Number(partition),
    end: Number(end),
    digest,
    kind: suffix === 'chunk' ? 'chunk' : 'index',
  };
}
