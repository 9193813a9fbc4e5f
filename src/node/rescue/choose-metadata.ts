/** Chooses the survivor whose metadata the cluster continues with, and whether its quorum must be forced. Pure. */
import { present } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { isBeyond } from '../../cluster/metadata/index.ts';
import { compareHistories, electable } from './history.ts';
import { Refusal } from './refusal.ts';
import type { DirectoryReport } from './report.ts';

type HasMetadata = Pick<DirectoryReport, 'metadata'>;

export interface MetadataChoice {
  readonly newest: DirectoryReport;
  readonly isForced: boolean;
  /** Their metadata and the chosen one have parted at a forced quorum, so they cannot simply follow. */
  readonly diverged: readonly NodeId[];
}

/** `preferred` decides between the two sides of an earlier forced quorum. Throws `Refusal`. */
export function chooseMetadata(survivors: readonly DirectoryReport[], preferred?: number): MetadataChoice {
  const anchor = survivors.find(({ node }) => node === preferred);
  if (preferred !== undefined && anchor === undefined)
    throw new Refusal(`node ${preferred} is not among the survivors`, 'correct --metadata-of');
  const side = survivors.filter((each) => anchor === undefined || !haveParted(each, anchor));
  const latest = present(side.toSorted(newestFirst)[0], 'a survivor');
  const rival = side.toSorted(newestFirst).find((each) => isLeftBehind(each, latest) && !wasReplaced(each, latest));
  if (rival !== undefined)
    throw new Refusal(
      `a quorum was forced at offset ${latest.metadata.forcedQuorum?.end} of node ${latest.node}'s metadata, ` +
        `but that of node ${rival.node} goes on to offset ${rival.metadata.history.end}`,
      `add --metadata-of ${rival.node} to keep what was changed before that quorum was forced, ` +
        `or --metadata-of ${latest.node} to keep what was changed since`,
    );
  const diverged = survivors.filter((each) => haveParted(each, latest)).map(({ node }) => node);
  const electors = side.flatMap((report) => {
    const { node, directoryId: directory, metadata } = report;
    if (directory === null || diverged.includes(node)) return [];
    return { report, self: { node, directory }, history: metadata.history, voters: metadata.voters };
  });
  const isOverruled = side.length < survivors.length;
  const winner = isOverruled ? null : electable(electors, latest.metadata.history.term);
  if (winner !== null) return { newest: winner.report, isForced: false, diverged };
  refuseUnmerged(latest, side);
  return { newest: latest, isForced: true, diverged };
}

function newestFirst(left: DirectoryReport, right: DirectoryReport): number {
  const missing = ({ metadata }: DirectoryReport): number =>
    metadata.missing.reduce((sum, { firstOffset, endOffset }) => sum + endOffset - firstOffset, 0);
  const isObserver = ({ node, metadata }: DirectoryReport): boolean => !metadata.assignedVoters.includes(node);
  return (
    compareHistories(right.metadata.history, left.metadata.history) ||
    missing(left) - missing(right) ||
    Number(left.damage !== null) - Number(right.damage !== null) ||
    Number(isObserver(left)) - Number(isObserver(right)) ||
    left.node - right.node
  );
}

function isLeftBehind(one: HasMetadata, { metadata: { forcedQuorum } }: HasMetadata): boolean {
  return forcedQuorum !== null && isBeyond(one.metadata.history, forcedQuorum);
}

/** They are on different sides of a forced quorum. */
export function haveParted(left: HasMetadata, right: HasMetadata): boolean {
  return isLeftBehind(left, right) || isLeftBehind(right, left);
}

/** Two quorums that were forced from one history use the same terms for different records, so no comparison of terms tells them apart. */
export function wereRescuedSeparately(left: HasMetadata, right: HasMetadata): boolean {
  const [one, other] = [left.metadata, right.metadata];
  if (one.forcedQuorum === null || other.forcedQuorum === null || haveParted(left, right)) return false;
  const [first, second] = [one.forcedQuorum, other.forcedQuorum];
  if (first.newTerm <= second.term || second.newTerm <= first.term) return false;
  if (first.newTerm !== second.newTerm) return true;
  // A hole before the forced entry moves its offset, so only complete logs are compared by it.
  if (first.end !== second.end && one.missing.length + other.missing.length === 0) return true;
  return one.rescues === other.rescues && one.lostInRescue?.join() !== other.lostInRescue?.join();
}

/** The forced quorum has removed the node, or has run with it since. */
function wasReplaced({ node }: DirectoryReport, { metadata }: DirectoryReport): boolean {
  const broker = metadata.brokers.find((each) => each.node === node);
  return broker === undefined || broker.registeredAt >= (metadata.forcedQuorum?.end ?? 0);
}

/** Reports carry no metadata records, so a hole can be filled only from files on the same machine. */
function refuseUnmerged({ node, metadata }: DirectoryReport, survivors: readonly DirectoryReport[]): void {
  for (const { firstOffset, endOffset } of metadata.missing) {
    const donor = survivors.find(
      (other) =>
        other.node !== node &&
        !metadata.mergedWith.includes(other.node) &&
        other.metadata.history.end > firstOffset &&
        !other.metadata.missing.some((hole) => hole.firstOffset <= firstOffset && endOffset <= hole.endOffset),
    );
    if (donor !== undefined)
      throw new Refusal(
        `node ${node} has the newest metadata, but lacks its offsets ${firstOffset}-${endOffset - 1}, which node ${donor.node} may have`,
        `copy logs/@metadata and journal from ${donor.directory} of node ${donor.node} into a directory on the machine of node ${node}. ` +
          `Pass it there as --metadata-from ${donor.node}=COPY, for a new report and with the plan`,
      );
  }
}
