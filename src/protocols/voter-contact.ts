/** Which metadata voters a node is in contact with. It decides nothing on the node: the CLI uses it to diagnose a missing majority. */
import type { NodeId } from '../../raft/index.ts';
import type { NodeServices } from './protocol.ts';

export interface VoterContact {
  /** The leader of the metadata group, as this node knows it. */
  readonly leader: number | null;
  readonly voters: readonly number[];
  /** Voters that are disconnected, silent for an election timeout, or running without the data directory that has their vote. */
  readonly missing: readonly number[];
}

type KnownVoter = { readonly node: NodeId; readonly directory?: string };

export function voterContact({ options, transport, metadata, metadataLeader }: NodeServices): VoterContact {
  const { config, ports, store } = options;
  const voters: readonly KnownVoter[] = metadata?.replica.status().voters ?? config.voters;
  const heardSince = ports.clock.now() - config.timing.electionTimeoutMax;
  const directoryOf = (node: NodeId): string | undefined => {
    if (node === config.node) return store.identity.directory;
    const peer = transport.status(node);
    const isHeard = peer?.connected === true && (peer.lastFrameAt ?? -Infinity) > heardSince;
    return isHeard ? peer.identity?.directory : undefined;
  };
  const isMissing = ({ node, directory }: KnownVoter): boolean => {
    const found = directoryOf(node);
    return found === undefined || found !== (directory ?? found);
  };
  const ids = (some: readonly KnownVoter[]): number[] =>
    some.map(({ node }) => node).sort((left, right) => left - right);
  return { leader: metadataLeader, voters: ids(voters), missing: ids(voters.filter(isMissing)) };
}
