/**
 * P13, in a run without an operator: beside a failed log, an unclean election needs a usable replica that once had every committed
 * record. Otherwise it discards more than a power loss took. This goes by what the replicas held, not by what the metadata says of them.
 */
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/history.ts';

interface Progress {
  committed: number;
  /** The largest log end of each node. */
  readonly ends: Map<number, number>;
}

export class StaleElections {
  /** By topic id and partition. Null after the first unclean election, which begins another history. */
  readonly #progress = new Map<string, Progress | null>();

  note(node: number, { replica: { group }, highWatermark, logEnd }: Partition): void {
    if (!this.#progress.has(group)) this.#progress.set(group, { committed: 0, ends: new Map() });
    const progress = this.#progress.get(group);
    if (progress == null) return;
    progress.committed = Math.max(progress.committed, highWatermark);
    progress.ends.set(node, Math.max(progress.ends.get(node) ?? 0, logEnd));
  }

  judge(before: MetadataImage, after: MetadataImage, isExcused: (topic: string, index: number) => boolean): void {
    if (after.uncleanElections === before.uncleanElections) return;
    for (const { id, name, partitions } of after.topicsById.values())
      for (const { index, replicas, lossy, leader, uncleanTerm } of partitions) {
        const progress = this.#progress.get(`${id}:${index}`);
        if (uncleanTerm === null || progress == null) continue;
        this.#progress.set(`${id}:${index}`, null);
        const failed = lossy.filter((each) => each.failed).map(({ node }) => node);
        if (failed.length === 0 || isExcused(name, index)) continue;
        checked('P13');
        const { committed, ends } = progress;
        if (!replicas.some((node) => !failed.includes(node) && (ends.get(node) ?? 0) >= committed))
          violated(
            'P13',
            `node ${leader} was elected for ${name}-${index}, although only the failed logs of nodes ${failed.join(', ')} had reached offset ${committed}`,
          );
      }
  }
}
