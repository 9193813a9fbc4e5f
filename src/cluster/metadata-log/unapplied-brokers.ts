/**
 * The registrations in the part of the metadata log that a start does not know to be committed. The stored high watermark is that of
 * the last checkpoint, and only a leader raises it. Voters that joined since then need these addresses to elect one.
 */
import type { NodeId, Offset } from '../../../raft/index.ts';
import { readRecords, refuseCompressed } from '../../../storage/batch/index.ts';
import type { Registration } from '../../replication/peer/index.ts';
import { decodeRecord } from '../metadata/index.ts';
import type { MetadataImage } from '../metadata/index.ts';

export class UnappliedBrokers {
  readonly #logEnd: Offset;
  readonly #brokers: Map<NodeId, Registration>;

  constructor(logEnd: Offset, known?: ReadonlyMap<NodeId, Registration>) {
    this.#logEnd = logEnd;
    this.#brokers = new Map(known);
  }

  get all(): ReadonlyMap<NodeId, Registration> {
    return this.#brokers;
  }

  /** What cannot be read is skipped here. Applying it stops the node. */
  scan(batch: Uint8Array): void {
    const read = readRecords(batch, refuseCompressed, batch.length);
    if (read.kind === 'refused' || read.header.control) return;
    for (const { value } of read.records) {
      const decoded = value === null ? null : decodeRecord(value);
      if (decoded?.kind !== 'record') continue;
      const { record } = decoded;
      if (record.kind === 'broker-registered') this.#brokers.set(record.node, record);
      if (record.kind === 'broker-unregistered') this.#brokers.delete(record.node);
    }
  }

  /** The brokers of `image`, and until it has reached the end of that log, those that it lacks. */
  addTo({ brokers, end }: MetadataImage): ReadonlyMap<NodeId, Registration> {
    return end >= this.#logEnd ? brokers : new Map<NodeId, Registration>([...this.#brokers, ...brokers]);
  }
}
