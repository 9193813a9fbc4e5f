/**
 * The calls that change the assigned membership. Each checks its request against the latest committed state, writes one attribute,
 * and waits for the leader's reconciler. The checks only catch mistakes: the reconciler takes no unsafe step whatever is assigned.
 */
import { changeInProgress, includesVoter } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { formatAddress } from '../../platform/ports/index.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import type { AdminCall } from './admin-call.ts';
import { healthProblem } from './health.ts';
import {
  assignedVoters,
  currentVoters,
  foundersOf,
  memberAttribute,
  membersOf,
  PREFERRED_LEADER,
  reachableNodes,
} from './members.ts';
import type { Member } from './members.ts';

export const MEMBERS_MAX = 64;

const refused = (message: string): LogError => new LogError('refused', message);

export function notAVoter(id: NodeId, voters: readonly NodeId[]): string {
  return `node ${id} is not a voter; the voters are ${voters.toSorted((left, right) => left - right).join(', ')}`;
}

function write(group: Group, call: AdminCall, name: string, value: unknown): Promise<void> {
  call.isRequested = true;
  return call.step((options) => group.setAttribute(name, value, options));
}

async function add(group: Group, call: AdminCall, id: NodeId, address: Endpoint, votes: boolean): Promise<void> {
  await call.step((options) => group.barrier(options));
  const members = membersOf(group);
  if (!votes && members.get(id)?.votes === true) throw refused(`node ${id} is a voter: call removeVoter first`);
  if (!members.has(id) && members.size >= MEMBERS_MAX)
    throw refused(`the group has ${MEMBERS_MAX} members, which is the limit`);
  for (const [other, member] of members) {
    if (other !== id && member.address?.host === address.host && member.address.port === address.port)
      throw refused(`${formatAddress(address)} is the address of node ${other}: remove that node first`);
  }
  await write(group, call, memberAttribute(id), { address, votes } satisfies Member);
}

function forget(group: Group, call: AdminCall, id: NodeId): Promise<void> {
  const isFounder = foundersOf(group).some((founder) => founder.id === id);
  return write(group, call, memberAttribute(id), isFounder ? ({ address: null, votes: false } satisfies Member) : null);
}

/** Waits until this replica knows as committed that `id` votes with its present directory, or that it does not vote. */
async function awaitVote(group: Group, call: AdminCall, id: NodeId, votes: boolean): Promise<void> {
  for (;;) {
    if (assignedVoters(group).includes(id) !== votes)
      throw refused(`a later call has ${votes ? 'removed' : 'added'} node ${id}`);
    const voters = currentVoters(group);
    const running = reachableNodes(group).find(({ node }) => node === id);
    const hasVote =
      votes && running !== undefined ? includesVoter(voters, running) : voters.some(({ node }) => node === id);
    if (hasVote === votes && !changeInProgress(group.replica.core)) return;
    await call.pause();
  }
}

export async function addVoter(group: Group, call: AdminCall, id: NodeId, address: Endpoint): Promise<void> {
  await add(group, call, id, address, true);
  call.waitingFor = () => {
    const isConnected = reachableNodes(group).some(({ node }) => node === id);
    const reason = isConnected ? 'has not caught up' : `has not opened this log at ${formatAddress(address)}`;
    const obstacle = group.leader === null ? group.diagnosis() : (healthProblem(group, id) ?? `node ${id} ${reason}`);
    return `${obstacle}; it gets its vote later, unless removeVoter cancels that`;
  };
  await awaitVote(group, call, id, true);
}

export async function removeVoter(group: Group, call: AdminCall, id: NodeId): Promise<void> {
  await call.step((options) => group.barrier(options));
  const assigned = assignedVoters(group);
  const votes = currentVoters(group).some(({ node }) => node === id);
  if (!votes && !assigned.includes(id)) throw refused(notAVoter(id, assigned));
  const remaining = assigned.filter((node) => node !== id);
  if (remaining.length === 0) throw refused(`node ${id} is the last voter`);
  const absent = remaining.filter((other) => reachableNodes(group).every(({ node }) => node !== other));
  if (votes && 2 * absent.length >= remaining.length)
    throw refused(
      `without node ${id}, no majority would be connected: first start or remove node ${absent.join(', ')}`,
    );
  if (assigned.includes(id)) await forget(group, call, id);
  if (group.attributes.get(PREFERRED_LEADER) === id) await write(group, call, PREFERRED_LEADER, null);
  call.isRequested = true;
  call.waitingFor = () =>
    `${group.leader === null ? group.diagnosis() : 'the other voters have not caught up'}; node ${id} is removed later`;
  await awaitVote(group, call, id, false);
}

export function addLearner(group: Group, call: AdminCall, id: NodeId, address: Endpoint): Promise<void> {
  return add(group, call, id, address, false);
}

export async function removeLearner(group: Group, call: AdminCall, id: NodeId): Promise<void> {
  await call.step((options) => group.barrier(options));
  const member = membersOf(group).get(id);
  if (member?.votes !== false)
    throw refused(`node ${id} ${member === undefined ? 'was not added as a learner' : 'is a voter: call removeVoter'}`);
  await forget(group, call, id);
}

export async function setPreferredLeader(group: Group, call: AdminCall, id: NodeId | null): Promise<void> {
  await call.step((options) => group.barrier(options));
  if (id !== null && !assignedVoters(group).includes(id)) throw refused(notAVoter(id, assignedVoters(group)));
  if ((group.attributes.get(PREFERRED_LEADER) ?? null) !== id) await write(group, call, PREFERRED_LEADER, id);
}
