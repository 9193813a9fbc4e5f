/** Opens the metadata group, and connects its events to the controller and the node's services. */
import { METADATA_GROUP } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { hasReachedFloor } from '../cluster/metadata/index.ts';
import { groupConfig, metadataLogSettings } from './node-groups.ts';
import type { NodeParts } from './node-parts.ts';

export function openMetadata(parts: NodeParts): ReturnType<typeof MetadataGroup.open> {
  const { config, ports, store } = parts.options;
  return MetadataGroup.open({
    config: groupConfig(config, 'quorum', parts.owner, METADATA_GROUP),
    store,
    settings: metadataLogSettings(config),
    initialVoters: parts.bootstrap.voters,
    clock: ports.clock,
    transport: parts.transport,
    turns: parts.turns,
    sink: ports.log,
    history: parts.history,
    snapshotEveryBytes: config.metadataSnapshotBytes,
    largeCommitRecords: config.thresholds?.largeCommit,
    onDue: (due, replica) => parts.replicas.noteDue(due, replica),
    fatal: (reason) => ports.host.exit(70, reason),
    events: {
      onImage: (image) => parts.services.onImage(image),
      onLeadership: (term, termStart, cause) => {
        parts.controller.onLeadership(term, termStart, cause);
        parts.onElected?.(term);
      },
      onLeadershipLost: () => parts.controller.onLeadershipLost(),
      onLeader: (leader) => {
        parts.metadataLeader = leader;
        if (hasReachedFloor(parts.image())) for (const service of [parts.mirrors, parts.tier]) service.onImage();
        if (leader === null) return;
        parts.transport.updateIdentity({ empty: false });
        parts.client.onControllerKnown();
      },
    },
  });
}

export function voterIds(parts: NodeParts): readonly NodeId[] {
  return (parts.metadata?.replica.status().voters ?? []).map(({ node }) => node);
}
