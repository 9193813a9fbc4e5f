/** The one rule by which clients, adapters and the forwarder choose a message's partition. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { debouncedId } from './dedupe-headers.ts';
import { HEADERS } from './header-names.ts';

interface Keyed {
  readonly key?: Uint8Array | null | undefined;
  readonly headers?: readonly RecordHeader[] | undefined;
}

const isOrderKey = ({ key }: RecordHeader): boolean => key === HEADERS.orderKey;

/** Null: any partition will do. */
export function partitionKey({ key, headers }: Keyed): Uint8Array | null {
  return key ?? headers?.findLast(isOrderKey)?.value ?? debouncedId(headers);
}
