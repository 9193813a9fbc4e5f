/** The part of the engine that reads below the local start (docs/internals/tiered-storage.md#reads). */
import type { TierContext, TierPart } from '../context.ts';
import { ChunkReads } from './chunk-reads.ts';
import { Downloads } from './downloads.ts';
import { TimeSearch } from './time-search.ts';

export function createReads(context: TierContext): TierPart {
  const { hosting, options } = context.host;
  const downloads = new Downloads(context);
  const reads = new ChunkReads(downloads, options.ports.clock);
  hosting.tierHooks.reader = {
    read: (source, request) => reads.read(source, request),
    keep: (source, from, reader) => reads.keep(source, from, reader),
    wait: (partition, attempt) => downloads.wait(partition, attempt),
    findTimestamp: (source, search, inBatches) => new TimeSearch(downloads, source, search).first(inBatches),
    largestTimestamp: (source, search) => new TimeSearch(downloads, source, search).largest(),
  };
  return {
    reconcile: () => downloads.damage.reconcile(),
    close() {
      hosting.tierHooks.reader = null;
      downloads.close();
    },
  };
}
