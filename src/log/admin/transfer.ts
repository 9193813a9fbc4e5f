/** `transferLeadership`: any node asks the leader to start the transfer of `raft/transfer.ts`, and watches who leads next. */
import type { NodeId, Term } from '../../../raft/index.ts';
import { isWhole } from '../../../storage/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Group, Host } from '../contract.ts';
import { LogError } from '../errors.ts';
import type { AdminCall } from './admin-call.ts';
import { healthProblem, isHealthy } from './health.ts';
import { notAVoter } from './member-changes.ts';
import { assignedVoters, preferredLeaderOf } from './members.ts';

interface TransferRequest {
  readonly log: string;
  /** Only the leader of this term acts. */
  readonly term: Term;
  readonly to: NodeId | null;
}

type TransferResponse =
  | { readonly kind: 'started'; readonly to: NodeId }
  | { readonly kind: 'retry' | 'refused'; readonly reason: string };

const TRANSFER = defineMethod<TransferRequest, TransferResponse>('log.transfer', {
  timeoutMs: 2000,
  requestBytesMax: 1024,
  isRequest: hasFields({
    log: (log) => typeof log === 'string',
    term: isWhole,
    to: (to) => to === null || isWhole(to),
  }),
});

export function serveTransfers(host: Host): void {
  host.rpc.serve(TRANSFER, (request) => startTransfer(host.groups.get(request.log), request));
}

function startTransfer(group: Group | undefined, { term, to }: TransferRequest): TransferResponse {
  if (group?.stopped !== null || !group.replica.leads || group.replica.term !== term)
    return { kind: 'retry', reason: 'the leader has changed' };
  const assigned = assignedVoters(group);
  if (to !== null && !assigned.includes(to)) return { kind: 'refused', reason: notAVoter(to, assigned) };
  if (preferredLeaderOf(group) === group.settings.id)
    return {
      kind: 'refused',
      reason: `node ${group.settings.id} is the preferred leader and would take over again: call setPreferredLeader`,
    };
  const candidates = group.replica
    .status()
    .peers.filter(
      ({ peer, connected, isVoter }) => connected && isVoter && assigned.includes(peer) && (to ?? peer) === peer,
    );
  const subject = to === null ? 'no other voter is' : `node ${to} is not`;
  if (candidates.length === 0)
    return { kind: 'refused', reason: `${subject} connected${to === null ? '' : ' as a voter'}` };
  const healthy = candidates.filter(({ peer }) => isHealthy(group, peer));
  if (healthy.length === 0) {
    const isFinal = candidates.every(({ peer }) => ['stuck', 'diverged'].includes(group.machineOf(peer)?.health ?? ''));
    return {
      kind: isFinal ? 'refused' : 'retry',
      reason: candidates.map(({ peer }) => healthProblem(group, peer)).join('; '),
    };
  }
  // Writes pause during a transfer, so none starts while the target needs a snapshot or its position is unknown.
  const [best] = healthy
    .filter(({ kind }) => kind === 'replicate')
    .sort((left, right) => right.matchOffset - left.matchOffset);
  if (best === undefined) return { kind: 'retry', reason: `${subject} caught up` };
  const { role } = group.replica.core;
  if (role.kind === 'leader' && role.transfer !== null)
    return { kind: 'retry', reason: 'another transfer is in progress' };
  group.replica.input({ kind: 'transfer', to: best.peer });
  return { kind: 'started', to: best.peer };
}

export async function transferLeadership(group: Group, call: AdminCall, to: NodeId | null): Promise<NodeId> {
  await call.step((options) => group.barrier(options));
  const first = group.leader;
  for (; ; await call.pause()) {
    const { leader, replica } = group;
    call.waitingFor = () => group.diagnosis();
    if (leader === null) continue;
    if (to === null ? first !== null && leader !== first : leader === to) return leader;
    const { term } = replica;
    const result = await group.host.rpc.call(leader, TRANSFER, { log: group.settings.name, term, to });
    const response: TransferResponse = result.kind === 'ok' ? result.value : { kind: 'retry', reason: result.message };
    if (response.kind === 'started') return awaitSuccessor(group, call, term, response.to);
    if (response.kind === 'refused') throw new LogError('refused', `cannot transfer leadership: ${response.reason}`);
    call.waitingFor = () => response.reason;
  }
}

/** The leader gives a transfer up after one election timeout. */
async function awaitSuccessor(group: Group, call: AdminCall, term: Term, to: NodeId): Promise<NodeId> {
  const { clock } = group.host.ports;
  const until = clock.now() + 2 * group.replica.core.config.electionTimeoutMax;
  while (group.leader === null || (group.replica.term === term && clock.now() < until)) await call.pause();
  if (group.leader !== to) throw new LogError('refused', `node ${to} did not take over; node ${group.leader} leads`);
  return to;
}
