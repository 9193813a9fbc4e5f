/**
 * The only losses that the explorer tolerates: "Rollbacks that lose records" in docs/reference/durability.md.
 *
 * The rollback must have erased a committed record. Then either the group went on without every node that has it,
 * for a documented reason, or the controller could not rank the logs below feature level 7.
 */
import { present } from '../../raft/index.ts';
import { isLive, type MetadataImage } from '../../src/cluster/metadata/index.ts';
import { FeatureLevel } from '../../src/platform/feature-level/index.ts';
import { type ControllerState, partitionOf } from './controller.ts';
import { type Committed, type Ghost, heldBy, holdsCommitted } from './ghost.ts';
import { type LocalState, TERM_MARGIN } from './local-state.ts';
import type { Move } from './move.ts';
import { reportOf } from './node-disk.ts';

export type DocumentedLoss = 'wait expired' | 'logs unranked' | 'running voter trusted' | 'deposed leader trusted';

/** A move, and the world after it. */
export interface Outcome {
  readonly move: Move;
  readonly nodesBefore: readonly LocalState[];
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
  if (hasWaitExpired(outcome, controller.image)) return 'wait expired';
  return isUnranked(outcome, controller.image) ? 'logs unranked' : null;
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

/**
 * The rolled-back node was elected although a live one has the records. Either that one is not eligible and has a later last term, and
 * the election is marked as uncompared. Or it is eligible, and the rollback brought back a later last term than its own.
 */
function isUnranked({ ghost, nodes, nodesBefore }: Outcome, image: MetadataImage): boolean {
  const { leader, leaderTerm, uncomparedTerm, elr, lossy } = partitionOf(image);
  const elected = nodesBefore.find(({ node }) => node === leader && node === ghost.rolledBack?.node);
  if (image.featureLevel >= FeatureLevel.V7 || elected === undefined || ghost.rolledBack === null) return false;
  if (heldBy(elected.disk, ghost.committed) >= heldBy(ghost.rolledBack, ghost.committed)) return false;
  const own = reportOf(elected.disk);
  const holders = lossy.filter(
    ({ node }) => isLive(image.brokers.get(node)) && holdsCommitted(present(nodes[node - 1], 'a node').disk, ghost),
  );
  const eligible = holders.find(({ node }) => elr.includes(node));
  if (eligible !== undefined) return own.lastTerm > eligible.lastTerm;
  return uncomparedTerm === leaderTerm && own.end > 0 && holders.some(({ lastTerm }) => lastTerm > own.lastTerm);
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
