/** What can be wrong with a partition, worst first. A new kind of fault is one more rule. */

/** What only the node that holds a replica knows. */
export type ReplicaFault = 'damaged' | 'differs' | 'unwritable' | 'tier-damaged';

export interface PartitionFacts {
  /** It has a leader that is not fenced. */
  readonly hasLeader: boolean;
  readonly inSync: number;
  /** The in-sync replicas that an acks=all write needs. */
  readonly required: number;
  readonly replicationFactor: number;
  /** It is tiered, and its leader does not serve until it has listed the store. */
  readonly awaitsListing?: boolean;
  readonly reported?: readonly { readonly node: number; readonly fault: ReplicaFault }[];
}

interface PartitionRule {
  readonly verdict: 'degraded' | 'unavailable';
  readonly applies: (partition: PartitionFacts) => boolean;
  /** The reason in the health of the partition itself. */
  readonly describe: (partition: PartitionFacts) => string;
  /** The reason in the health of a topic or the cluster. `#` is the count, and `(s)` the plural ending. */
  readonly summary: string;
}

/** `node 3`, or `nodes 1 and 3`. */
export function nodesText(nodes: readonly number[]): string {
  return nodes.length === 1 ? `node ${nodes[0]}` : `nodes ${nodes.slice(0, -1).join(', ')} and ${nodes.at(-1)}`;
}

function reportedRule(
  wanted: ReplicaFault,
  verdict: PartitionRule['verdict'],
  text: string,
  summary: string,
): PartitionRule {
  const nodesOf = ({ reported = [] }: PartitionFacts): number[] =>
    reported.filter(({ fault }) => fault === wanted).map(({ node }) => node);
  return {
    verdict,
    applies: ({ reported }) => reported?.some(({ fault }) => fault === wanted) === true,
    describe: (partition) => `${text} on ${nodesText(nodesOf(partition).sort((left, right) => left - right))}`,
    summary,
  };
}

export const PARTITION_RULES = {
  leaderless: {
    verdict: 'unavailable',
    applies: ({ hasLeader }) => !hasLeader,
    describe: () => 'no leader',
    summary: '# leaderless partition(s)',
  },
  underMinIsr: {
    verdict: 'unavailable',
    applies: ({ inSync, required }) => inSync < required,
    describe: ({ required }) => `writes need ${required} in-sync replica${required === 1 ? '' : 's'}`,
    summary: '# partition(s) below min.insync.replicas',
  },
  awaitingListing: {
    verdict: 'unavailable',
    applies: ({ awaitsListing }) => awaitsListing === true,
    describe: () => 'waiting for a listing of the store',
    summary: '# partition(s) waiting for a listing of the store',
  },
  unwritable: reportedRule('unwritable', 'unavailable', 'the disk is full or has failed', '# unwritable partition(s)'),
  underReplicated: {
    verdict: 'degraded',
    applies: ({ inSync, replicationFactor }) => inSync < replicationFactor,
    describe: ({ inSync, replicationFactor }) => `${inSync} of ${replicationFactor} replicas in sync`,
    summary: '# under-replicated partition(s)',
  },
  damaged: reportedRule('damaged', 'degraded', 'damaged records', '# partition(s) with damaged records'),
  differs: reportedRule('differs', 'degraded', 'copies differ', '# partition(s) whose copies differ'),
  tierDamaged: {
    verdict: 'degraded',
    applies: ({ reported }) => reported?.some(({ fault }) => fault === 'tier-damaged') === true,
    describe: () => 'damaged or differing records in the store',
    summary: '# partition(s) with damaged or differing records in the store',
  },
} satisfies Record<string, PartitionRule>;

export type PartitionFault = keyof typeof PARTITION_RULES;

const RULES = Object.values<PartitionRule>(PARTITION_RULES);

export function hasFault(partition: PartitionFacts): boolean {
  return RULES.some(({ applies }) => applies(partition));
}
