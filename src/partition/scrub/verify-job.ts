/** One run of `flotilla partition verify`. The node that was asked verifies all replicas, while the caller polls its report. */
import type { GroupId, NodeId } from '../../../raft/index.ts';
import { forEachConcurrently } from '../../../storage/index.ts';
import type { Clock, OffsetRange } from '../../../storage/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { isRepaired, STEP_BYTES_MAX, Verification } from '../../replication/repair/index.ts';
import type { RpcClient } from '../../replication/rpc/index.ts';
import { groupName, groupNodes } from './node-scrub.ts';
import type { GroupName } from './node-scrub.ts';

const OPENED_AT_ONCE = 32;
const READ_AT_ONCE = 4;
/** A job that nobody has polled for this long stops. */
const ABANDONED_MS = 60_000;
const LISTED_MAX = 10_000;

export interface NamedRange extends GroupName {
  readonly firstOffset: number;
  readonly endOffset: number;
}

export interface VerifyResult {
  readonly checkedBytes: number;
  readonly checkedReplicas: number;
  readonly damaged: readonly (NamedRange & { readonly node: number; readonly repaired: boolean })[];
  readonly mismatches: readonly (NamedRange & { readonly nodes: readonly number[] })[];
  readonly unchecked: readonly (GroupName & { readonly node: number; readonly reason: string })[];
  /** Entries beyond the limit of each list. Unrepaired damage is listed first. */
  readonly omitted: number;
}

export interface VerifyReport {
  readonly id: string;
  readonly checkedBytes: number;
  readonly totalBytes: number;
  /** Null while it runs. */
  readonly result: VerifyResult | null;
}

export interface VerifyJobPorts {
  readonly rpc: RpcClient;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
}

export function namedRange(name: GroupName, { base, end }: OffsetRange): NamedRange {
  return { ...name, firstOffset: base, endOffset: end };
}

export class VerifyJob {
  readonly #ports: VerifyJobPorts;
  readonly #verifications: readonly Verification[];
  #result: VerifyResult | null = null;
  #polledAt: number;

  constructor(ports: VerifyJobPorts, groups: readonly GroupId[], repair: boolean) {
    const [image, silent] = [ports.image(), new Set<NodeId>()];
    this.#ports = ports;
    this.#polledAt = ports.clock.now();
    this.#verifications = groups.map((group) => new Verification(ports.rpc, group, groupNodes(image, group), silent));
    void this.#run(repair);
  }

  get isAbandoned(): boolean {
    return this.#ports.clock.now() - this.#polledAt > ABANDONED_MS;
  }

  get isDone(): boolean {
    return this.#result !== null;
  }

  cancel(): void {
    this.#polledAt = -Infinity;
  }

  poll(id: string): VerifyReport {
    if (!this.isAbandoned) this.#polledAt = this.#ports.clock.now();
    return { id, checkedBytes: this.#sum('checkedBytes'), totalBytes: this.#sum('totalBytes'), result: this.#result };
  }

  #sum(field: 'checkedBytes' | 'totalBytes'): number {
    return this.#verifications.reduce((sum, each) => sum + each[field], 0);
  }

  async #run(repair: boolean): Promise<void> {
    await forEachConcurrently(this.#verifications, OPENED_AT_ONCE, (each) =>
      this.isAbandoned ? undefined : each.open(),
    );
    await forEachConcurrently(this.#verifications, READ_AT_ONCE, async (each) => {
      while (!this.isAbandoned) if ((await each.step(STEP_BYTES_MAX)) === null) return each.finish(repair);
    });
    if (!this.isAbandoned) this.#result = this.#summarize();
  }

  /** Leaves out the replicas that have been deleted or moved away meanwhile. */
  #summarize(): VerifyResult {
    const image = this.#ports.image();
    const groups = this.#verifications.flatMap(({ group, replicas, mismatches }) => {
      const [name, nodes] = [groupName(image, group), groupNodes(image, group)];
      return name === null ? [] : { name, mismatches, replicas: replicas.filter(({ node }) => nodes.includes(node)) };
    });
    const replicas = groups.flatMap((group) => group.replicas.map((replica) => ({ name: group.name, ...replica })));
    const damaged = replicas.flatMap((each) =>
      each.damaged.map((range) => ({
        ...namedRange(each.name, range),
        node: each.node,
        repaired: isRepaired(each, range),
      })),
    );
    const mismatches = groups.flatMap((group) =>
      group.mismatches.map((range) => ({ ...namedRange(group.name, range), nodes: range.nodes })),
    );
    const unchecked = replicas.flatMap(({ name, node, failure, extent }) => {
      if (failure !== null) return { ...name, node, reason: failure.reason };
      return extent?.isRebuilding === true ? { ...name, node, reason: 'the replica is being rebuilt' } : [];
    });
    return {
      checkedBytes: this.#sum('checkedBytes'),
      checkedReplicas: replicas.length - unchecked.length,
      damaged: damaged.sort((left, right) => Number(left.repaired) - Number(right.repaired)).slice(0, LISTED_MAX),
      mismatches: mismatches.slice(0, LISTED_MAX),
      unchecked: unchecked.slice(0, LISTED_MAX),
      omitted: [damaged, mismatches, unchecked].reduce((sum, { length }) => sum + Math.max(0, length - LISTED_MAX), 0),
    };
  }
}
