/**
 * The membership that a group is meant to have. It is kept in the group's replicated attributes:
 *
 *   founders          the voters before the first change, with their addresses; written once, by a leader
 *   member/ID         an address and whether that node should vote; overrides `founders`
 *   preferred-leader  a node id
 *
 * Each call writes one attribute, so concurrent calls about different nodes cannot undo each other. A group that never changes has none.
 */
import { nodeId, votersOf } from '../../../raft/index.ts';
import type { NodeId, Voter } from '../../../raft/index.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { Group } from '../contract.ts';

export const FOUNDERS = 'founders';
export const PREFERRED_LEADER = 'preferred-leader';
const MEMBER_PREFIX = 'member/';

/** A founder that was removed has neither an address nor a vote. */
export interface Member {
  readonly address: Endpoint | null;
  readonly votes: boolean;
}

export interface Founder {
  readonly id: NodeId;
  readonly address: Endpoint | null;
}

export function memberAttribute(id: NodeId): string {
  return `${MEMBER_PREFIX}${id}`;
}

/** The voters in force, committed or not. */
export function currentVoters(group: Group): readonly Voter[] {
  return votersOf(group.replica.core) ?? [];
}

/** No leader changes the voters before it has committed this list. */
export function foundersOf(group: Group): readonly Founder[] {
  const recorded = group.attributes.get(FOUNDERS) as readonly Founder[] | undefined;
  return (
    recorded ?? currentVoters(group).map(({ node }) => ({ id: node, address: group.settings.voters.get(node) ?? null }))
  );
}

export function membersOf(group: Group): ReadonlyMap<NodeId, Member> {
  const members = new Map<NodeId, Member>(foundersOf(group).map(({ id, address }) => [id, { address, votes: true }]));
  for (const [name, value] of group.attributes) {
    if (!name.startsWith(MEMBER_PREFIX)) continue;
    const id = nodeId(Number(name.slice(MEMBER_PREFIX.length)));
    const member = value as Member;
    if (member.votes || member.address !== null) members.set(id, member);
    else members.delete(id);
  }
  return members;
}

/** The nodes that should vote. */
export function assignedVoters(group: Group): readonly NodeId[] {
  return [...membersOf(group)].flatMap(([id, { votes }]) => (votes ? id : []));
}

export function preferredLeaderOf(group: Group): NodeId | null {
  const id = group.attributes.get(PREFERRED_LEADER) as NodeId | undefined;
  return id !== undefined && membersOf(group).get(id)?.votes === true ? id : null;
}

/** This node, and the connected peers that have the log open. */
export function reachableNodes(group: Group): readonly Voter[] {
  return [group.host.self, ...group.peers()];
}

/** The assigned voters, each with the directory that it has now. One that is absent keeps its vote, or waits for it. */
export function targetVoters(group: Group): readonly Voter[] {
  const known = [...reachableNodes(group), ...currentVoters(group)];
  return assignedVoters(group).flatMap((id) => known.find(({ node }) => node === id) ?? []);
}

export function replicatedAddresses(group: Group): ReadonlyMap<NodeId, Endpoint> {
  return new Map(
    [...membersOf(group)].flatMap(([id, { address }]) => (address === null ? [] : [[id, address] as const])),
  );
}
