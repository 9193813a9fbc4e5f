/**
 * What a node says of the voters: whom its start waits for, and that the setting counts at the first start only.
 */
import type { NodeId, Voter } from '../../raft/index.ts';
import { IF_MAJORITY_IS_LOST } from '../cluster/metadata/index.ts';
import type { VoterAddress } from '../config/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import type { LogSink } from '../platform/ports/index.ts';

/** For a node that knows no controller. */
export function tellWaiting(
  configured: readonly VoterAddress[],
  isReached: (node: NodeId) => boolean,
  sink: LogSink,
  joinRefusal: string | null = null,
): void {
  if (joinRefusal !== null)
    return sink.log('warn', 'no controller yet: the cluster has refused this node', { reason: joinRefusal });
  if (configured.length === 0)
    return sink.log('warn', 'no controller yet: check the addresses in the join setting', {
      next: IF_MAJORITY_IS_LOST,
    });
  const missing = configured.filter(({ node }) => !isReached(node));
  sink.log(
    'warn',
    'no controller yet: the first start of a cluster needs all voters; a restart needs a majority and waits election.compare.wait.ms for the rest',
    {
      missing: missing.map(({ node, peer }) => `${node}@${formatAddress(peer)}`).join(' ') || 'none',
      next: IF_MAJORITY_IS_LOST,
    },
  );
}

/** `voters`: those of the cluster. */
export function tellOtherVoters(
  configured: readonly VoterAddress[],
  voters: readonly Pick<Voter, 'node'>[],
  sink: LogSink,
): void {
  const text = (nodes: readonly { readonly node: NodeId }[]): string =>
    nodes
      .map(({ node }) => node)
      .sort((left, right) => left - right)
      .join(',');
  if (text(configured) === text(voters)) return;
  sink.log(
    'warn',
    'the voters setting differs from the cluster: set join, or an empty data.dir could create a new cluster while the other nodes are down',
    {
      setting: text(configured),
      voters: text(voters),
    },
  );
}
