/**
 * The pieces that records and snapshots share, between protobuf messages and our types.
 *
 * Reading trusts nothing: what is absent gets protobuf's default and then passes the constructors of `raft/ids.ts`,
 * which throw on what cannot be; the two gates (record-codec.ts, snapshot.ts) turn that into a refusal.
 */
import { directoryId, incarnation, nodeId, offset, present, term } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { flotilla } from '../../generated/metadata.js';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { LossyReplica, MatchedTerm, Replication, Reassignment } from './image.ts';
import type { Leadership, MetadataRecord } from './record.ts';
import { readListeners } from './broker-listeners.ts';
import { readNodeSettings, writeNodeSettings } from './node-settings.ts';

export const wire = flotilla.metadata;
export type EndpointMessage = flotilla.metadata.Endpoint.$Properties;
export type LifeMessage = flotilla.metadata.Life.$Properties;
export type LeadershipMessage = flotilla.metadata.Leadership.$Properties;
export type LossyMessage = flotilla.metadata.LossyReplica.$Properties;
export type RegisteredMessage = flotilla.metadata.BrokerRegistered.$Properties;
export type RecordMessage = flotilla.metadata.MetadataRecord.$Properties;
export type ScopeMessage = flotilla.metadata.ConfigScope.$Properties;
export type PartitionMessage = flotilla.metadata.PartitionState.$Properties;
export type ConfigMessage = flotilla.metadata.Config.$Properties;

export type BrokerRegistered = Extract<MetadataRecord, { readonly kind: 'broker-registered' }>;
type Life = Pick<BrokerRegistered, 'node' | 'incarnation'>;

export function readNodes(nodes: readonly number[] | null | undefined): readonly NodeId[] {
  return (nodes ?? []).map((node) => nodeId(node));
}

export function readLife(message: LifeMessage | null | undefined): Life {
  const life = present(message, 'a broker life');
  return { node: nodeId(life.node ?? 0), incarnation: incarnation(life.incarnation ?? '') };
}

function readEndpoint(message: EndpointMessage | null | undefined): Endpoint {
  const endpoint = present(message, 'an endpoint');
  return { host: endpoint.host ?? '', port: endpoint.port ?? 0 };
}

export function writeLeadership(leadership: Leadership): LeadershipMessage {
  const { leader, leaderIncarnation } = leadership;
  return {
    leader: leader === null ? null : { node: leader, incarnation: leaderIncarnation },
    leaderTerm: leadership.leaderTerm,
    unclean: leadership.unclean,
    uncomparedTerm: leadership.uncomparedTerm ?? null,
  };
}

export function readLeadership(message: LeadershipMessage | null | undefined): Leadership {
  const { leader, leaderTerm, unclean } = present(message, 'a leadership');
  const uncompared = message?.uncomparedTerm ?? 0;
  const life = leader === null || leader === undefined ? null : readLife(leader);
  const leadership = {
    leader: life === null ? null : life.node,
    leaderIncarnation: life === null ? null : life.incarnation,
    leaderTerm: term(leaderTerm ?? 0),
    unclean: unclean ?? false,
  };
  return uncompared > 0 ? { uncomparedTerm: term(uncompared), ...leadership } : leadership;
}

export function readLossy(messages: readonly LossyMessage[] | null | undefined): readonly LossyReplica[] {
  return (messages ?? []).map((each) => ({
    node: nodeId(each.node ?? 0),
    lastTerm: term(each.lastTerm ?? 0),
    end: offset(each.end ?? 0),
    failed: each.failed ?? false,
    ...(each.wasEligible === true && { wasEligible: true }),
    ...(each.eligibleDirectory && {
      eligibleDirectory: {
        directory: directoryId(each.eligibleDirectory.directory ?? ''),
        incarnation: incarnation(each.eligibleDirectory.incarnation ?? ''),
      },
    }),
    ...matchedTermOf(each),
  }));
}

/** For spreading into reports and messages, where these fields are absent unless they are set. */
export function matchedTermOf(from: {
  readonly matchedTerm?: number | null;
  readonly isShortened?: boolean | null;
}): MatchedTerm {
  const matchedTerm = term(from.matchedTerm ?? 0);
  if (matchedTerm === 0) return {};
  return from.isShortened === true ? { matchedTerm, isShortened: true } : { matchedTerm };
}

export function writeRegistered(broker: Omit<BrokerRegistered, 'kind'>): RegisteredMessage {
  return {
    life: { node: broker.node, incarnation: broker.incarnation },
    directory: broker.directory,
    kafka: broker.kafka,
    listeners: [...(broker.listeners ?? [])],
    peer: broker.peer,
    admin: broker.admin,
    hasRack: broker.rack !== null,
    rack: broker.rack,
    ...(broker.machine !== undefined && { hasMachine: true, machine: broker.machine }),
    ...(broker.settings && { settings: writeNodeSettings(broker.settings) }),
  };
}

export function readRegistered(message: RegisteredMessage): BrokerRegistered {
  return {
    kind: 'broker-registered',
    ...readLife(message.life),
    directory: directoryId(message.directory ?? ''),
    kafka: readEndpoint(message.kafka),
    ...readListeners(message.listeners),
    peer: readEndpoint(message.peer),
    admin: readEndpoint(message.admin),
    rack: message.hasRack === true ? (message.rack ?? '') : null,
    ...(message.hasMachine === true && { machine: nodeId(message.machine ?? 0) }),
    ...(message.settings && { settings: readNodeSettings(message.settings) }),
  };
}

export function writeReplication(replication: Replication): 0 | 1 {
  return replication === 'isr' ? 0 : 1;
}

export function readReplication(value: number | null | undefined): Replication {
  const known = (['isr', 'quorum'] as const)[value ?? 0];
  return present(known, `replication policy ${value}`);
}

type ReassignmentMessage = flotilla.metadata.Reassignment.$Properties;

export function writeReassignment(reassignment: Reassignment | null | undefined): ReassignmentMessage | null {
  if (reassignment === undefined) return null;
  return reassignment === null
    ? {}
    : { ...reassignment, original: [...reassignment.original], target: [...reassignment.target] };
}

export function readReassignment({ original, target, goal }: ReassignmentMessage): Reassignment {
  return { original: readNodes(original), target: readNodes(target), ...(goal ? { goal } : {}) };
}

export function readReassignmentChange(message: ReassignmentMessage | null | undefined): {
  readonly reassignment?: Reassignment | null;
} {
  if (!message) return {};
  const reassignment = readReassignment(message);
  return { reassignment: reassignment.target.length === 0 ? null : reassignment };
}
