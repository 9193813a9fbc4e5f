/**
 * The only losses that the explorer tolerates: "Rollbacks that lose records" in docs/reference/durability.md.
 *
 * The rollback must have erased a committed record. The group then went on without every node that has it,
 * for a documented reason.
 */
import { present } from '../../raft/index.ts';
import { isLive, type MetadataImage } from '../../src/cluster/metadata/index.ts';
import { type ControllerState, partitionOf } from './controller.ts';
import { type Committed, type Ghost, heldBy } from './ghost.ts';
import { type LocalState, TERM_MARGIN } from './local-state.ts';
import type { Move } from './move.ts';

export type DocumentedLoss = 'wait expired' | 'running voter trusted' | 'deposed leader trusted';

/** A move, and the world after it. */
export interface Outcome {
  readonly move: Move;
  readonly nodes: readonly LocalState[];
  readonly ghost: Ghost;
  readonly controller: ControllerState | null;
}

interface Loss {
  readonly record: Committed;
  readonly rolledBack: LocalState;
  readonly lagging: LocalState;
}

/** Why the move was allowed to lose a record; null if it was not. */
export function documentedLoss(outcome: Outcome): DocumentedLoss | null {
  const { ghost, nodes, controller } = outcome;
  if (controller === null) {
    const loss = lossOf(ghost, nodes);
    return loss === null ? null : quorumReason(loss);
  }
  return hasWaitExpired(outcome, controller.image) ? 'wait expired' : null;
}

/** The newest committed record that the rollback erased, if only one node still has it. */
function lossOf({ rolledBack: erased, committed }: Ghost, nodes: readonly LocalState[]): Loss | null {
  if (erased === null) return null;
  const count = heldBy(erased, committed);
  const record = committed[count - 1];
  const [holder, ...otherHolders] = nodes.filter(({ disk }) => heldBy(disk, committed) >= count);
  if (record === undefined || holder === undefined || otherHolders.length > 0 || holder.node === erased.node)
    return null;
  const others = nodes.filter((state) => state !== holder);
  const rolledBack = present(
    others.find(({ node }) => node === erased.node),
    'the rolled-back node',
  );
  const lagging = present(
    others.find(({ node }) => node !== erased.node),
    'the lagging node',
  );
  return { record, rolledBack, lagging };
}

/** The expiry of the wait elected a leader and marked it as uncompared, and it could not compare any node with an erased record. */
function hasWaitExpired({ ghost: { rolledBack, committed }, nodes, move }: Outcome, image: MetadataImage): boolean {
  const { uncomparedTerm, leaderTerm, isr, elr, lossy } = partitionOf(image);
  const expired = (move.kind === 'expire' || move.kind === 'long-outage') && uncomparedTerm === leaderTerm;
  if (!expired || rolledBack === null) return false;
  const count = heldBy(rolledBack, committed);
  const holders = nodes.filter(({ disk }) => heldBy(disk, committed) >= count);
  const known = [...isr, ...elr, ...lossy.map(({ node }) => node)];
  const isUncompared = ({ node }: LocalState): boolean => !isLive(image.brokers.get(node)) || !known.includes(node);
  return holders.length > 0 && holders.every((holder) => holder.node !== rolledBack.node && isUncompared(holder));
}

function quorumReason({ record, rolledBack, lagging }: Loss): DocumentedLoss | null {
  const leader = [rolledBack, lagging].find(
    ({ core }) => core.role.kind === 'leader' && core.term === rolledBack.core.term,
  );
  if (leader === undefined) return null;
  const { guard } = rolledBack.core;
  if (leader === lagging && guard?.unverified === false && leader.core.term < record.committedIn)
    return 'deposed leader trusted';
  // The batch before the no-op of the new term.
  const lastTerm = leader.memory.batches.at(-2)?.position.term ?? leader.memory.start.term;
  const wait = guard?.wait ?? null;
  if (wait !== null && wait.lastHeard >= wait.until && leader.core.term >= lastTerm + TERM_MARGIN)
    return 'wait expired';
  // A new leader is no witness any more, but its voter remembers that it was.
  const witness = leader === lagging ? guard?.preVotes.get(lagging.node)?.witness : lagging.core.guard?.witness;
  return witness === true ? 'running voter trusted' : null;
}
