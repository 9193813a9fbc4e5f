/** The subscriptions and assignments that members of a classic consumer group exchange through the coordinator. */
import { consumerProtocolAssignment, consumerProtocolSubscription, WireCodec, WireError } from '../kafka-wire/index.ts';

export type Assignment = readonly { readonly topic: string; readonly partitions: readonly number[] }[];

const codec = new WireCodec();
const VERSION_BYTES = 2;

const asVersionZero = (chunks: readonly Uint8Array[]): Uint8Array =>
  Buffer.concat([new Uint8Array(VERSION_BYTES), ...chunks]);

/** The coordinator does not validate these bytes, so a member can send anything. What cannot be decoded counts as empty. */
function decodeList<T>(bytes: Uint8Array, newest: number, decode: (version: number) => readonly T[]): readonly T[] {
  if (bytes.length < VERSION_BYTES) return [];
  try {
    return decode(Math.min(new DataView(bytes.buffer, bytes.byteOffset).getInt16(0), newest));
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return [];
  }
}

export function encodeSubscription(topics: readonly string[], userData: Uint8Array | null = null): Uint8Array {
  return asVersionZero(
    codec.encodeData(consumerProtocolSubscription, 0, { topics, userData, ownedPartitions: [] }).finish(),
  );
}

export function decodeSubscription(bytes: Uint8Array): readonly string[] {
  const schema = consumerProtocolSubscription;
  return decodeList(
    bytes,
    schema.versions[1],
    (version) => codec.decodeData(schema, version, bytes, VERSION_BYTES).topics,
  );
}

export function encodeAssignment(assignedPartitions: Assignment, userData: Uint8Array | null = null): Uint8Array {
  return asVersionZero(codec.encodeData(consumerProtocolAssignment, 0, { assignedPartitions, userData }).finish());
}

export function decodeAssignment(bytes: Uint8Array): Assignment {
  const schema = consumerProtocolAssignment;
  return decodeList(bytes, schema.versions[1], (version) =>
    codec
      .decodeData(schema, version, bytes, VERSION_BYTES)
      .assignedPartitions.map(({ topic, partitions }) => ({ topic, partitions })),
  );
}

/** Null if there is none. */
export function decodeUserData(kind: 'subscription' | 'assignment', bytes: Uint8Array): Uint8Array | null {
  const schema = kind === 'subscription' ? consumerProtocolSubscription : consumerProtocolAssignment;
  const decode = (version: number): (Uint8Array | null)[] => [
    codec.decodeData(schema, version, bytes, VERSION_BYTES).userData,
  ];
  return decodeList(bytes, schema.versions[1], decode)[0] ?? null;
}
