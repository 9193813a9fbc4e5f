/** Records of share groups in `__consumer_offsets`, as bytes and as values. A null value is a tombstone. */
import {
  shareGroupKey,
  shareGroupMemberKey,
  shareGroupMemberValue,
  shareGroupValue,
  shareStateKey,
  shareStateValue,
  WireError,
} from '../../../kafka-wire/index.ts';
import type {
  DataSchema,
  Decoded,
  ShareGroupMemberValue,
  ShareGroupValue,
  ShareStateValue,
  WireCodec,
} from '../../../kafka-wire/index.ts';
import { encode, int16 } from '../../log/index.ts';
import type { KeyValueRecord } from '../../log/index.ts';

const MEMBER_TYPE = 10;
const GROUP_TYPE = 11;
const STATE_TYPE = 1000;

export interface PartitionKey {
  readonly topicId: string;
  readonly partition: number;
}

export type ShareRecord =
  | { readonly kind: 'group'; readonly value: ShareGroupValue | null }
  | { readonly kind: 'member'; readonly memberId: string; readonly value: ShareGroupMemberValue | null }
  | (PartitionKey & { readonly kind: 'state'; readonly value: ShareStateValue | null });

export function shareRecord(codec: WireCodec, groupId: string, record: ShareRecord): KeyValueRecord {
  switch (record.kind) {
    case 'group':
      return {
        key: encode(codec, GROUP_TYPE, shareGroupKey, 0, { groupId }),
        value: record.value && encode(codec, 0, shareGroupValue, 0, record.value),
      };
    case 'member':
      return {
        key: encode(codec, MEMBER_TYPE, shareGroupMemberKey, 0, { groupId, memberId: record.memberId }),
        value: record.value && encode(codec, 0, shareGroupMemberValue, 0, record.value),
      };
    case 'state':
      return {
        key: encode(codec, STATE_TYPE, shareStateKey, 0, { groupId, ...record }),
        value: record.value && encode(codec, 0, shareStateValue, 0, record.value),
      };
  }
}

export type DecodedShareRecord =
  | { readonly kind: 'share'; readonly groupId: string; readonly record: ShareRecord }
  | { readonly kind: 'foreign' }
  | { readonly kind: 'unreadable'; readonly reason: string };

export function decodeShareRecord(codec: WireCodec, record: KeyValueRecord): DecodedShareRecord {
  if (record.key.length < 2) return { kind: 'foreign' };
  try {
    return decode(codec, record);
  } catch (error) {
    if (error instanceof WireError) return { kind: 'unreadable', reason: error.message };
    throw error;
  }
}

function decode(codec: WireCodec, { key, value }: KeyValueRecord): DecodedShareRecord {
  const valueAs = <Data extends DataSchema>(schema: Data): Decoded<Data['fields']> | null =>
    value && codec.decodeData(schema, int16(value), value, 2);
  switch (int16(key)) {
    case GROUP_TYPE: {
      const { groupId } = codec.decodeData(shareGroupKey, 0, key, 2);
      return { kind: 'share', groupId, record: { kind: 'group', value: valueAs(shareGroupValue) } };
    }
    case MEMBER_TYPE: {
      const { groupId, memberId } = codec.decodeData(shareGroupMemberKey, 0, key, 2);
      return { kind: 'share', groupId, record: { kind: 'member', memberId, value: valueAs(shareGroupMemberValue) } };
    }
    case STATE_TYPE: {
      const { groupId, ...place } = codec.decodeData(shareStateKey, 0, key, 2);
      return { kind: 'share', groupId, record: { kind: 'state', ...place, value: valueAs(shareStateValue) } };
    }
    default:
      return { kind: 'foreign' };
  }
}
