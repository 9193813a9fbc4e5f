/** Waits for reassignments and shows their progress on standard error. */
import { ClientError } from '../../client/index.ts';
import { attempt } from '../attempt.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, printable } from '../output.ts';
import { refuseHidden } from './hidden.ts';
import { nameOf, readPlacement } from './layout.ts';
import type { PartitionName, PlacedPartition, Placement } from './layout.ts';

export interface Move extends PartitionName {
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** To copy, over all new replicas. */
  readonly bytes: number;
}

const POLL_MS = 300;
/** Between lines when standard error is not a terminal. */
const LINE_MS = 5000;
/** Nodes apply metadata at different times, so a move counts as cancelled only after it was missing for this long. */
const MISSING_MS = 5000;
const WAITS_MS = 1000;
const BAR_WIDTH = 20;

/** By partition name. Null if the status cannot be read: moves need neither the admin port nor its permissions. */
export async function readWaits(context: CliContext): Promise<ReadonlyMap<string, string> | null> {
  const status = await attempt(context, context.access.status());
  if (status instanceof CliError) return null;
  return new Map(status.waitingMoves?.first.map((move) => [nameOf(move), move.waitingFor]));
}

/** Answers at once from the last status, and asks again in the background. */
function waitWatcher(context: CliContext): (open: readonly Move[]) => string {
  let waits: ReadonlyMap<string, string> | null = null;
  let dueAt = context.now() + WAITS_MS;
  return (open) => {
    if (context.now() >= dueAt) {
      dueAt = Infinity;
      void readWaits(context).then((read) => {
        waits = read;
        dueAt = context.now() + (read === null ? 30 : 1) * WAITS_MS;
      });
    }
    const names = new Set(open.map(nameOf));
    const wait = [...(waits ?? [])].find(([name]) => names.has(name));
    return wait === undefined ? '' : `; ${wait[0]} waits for ${printable(wait[1])}`;
  };
}

export async function followMoves(context: CliContext, moves: readonly Move[]): Promise<void> {
  const state = { interrupted: false, shownAt: context.now(), seenAt: context.now() };
  context.onInterrupt(() => (state.interrupted = true));
  const waitText = waitWatcher(context);
  const report = (line: string): void => {
    if (context.progress !== undefined) return context.progress(line);
    if (context.now() - state.shownAt < LINE_MS) return;
    state.shownAt = context.now();
    context.note(line);
  };
  try {
    for (let open = moves; !state.interrupted; await context.access.kafka.sleep(POLL_MS)) {
      const placement = await readPlacement(context.access).catch(retriable);
      if (typeof placement === 'string') {
        report(placement);
        continue;
      }
      const followed = new Set(open.map(nameOf));
      const unlisted = placement.unlisted.filter((each) => followed.has(nameOf(each)));
      await refuseHidden(context, 'cannot follow the moves', unlisted);
      const current = (move: Move): PlacedPartition | undefined => placement.partitions.get(nameOf(move));
      open = open.filter((move) => !hasArrived(move, current(move)));
      if (open.some((move) => current(move)?.replicas.join() === move.to.join())) state.seenAt = context.now();
      const isMissing = context.now() - state.seenAt > MISSING_MS;
      if (isMissing) open = open.filter((move) => !hasMoreReplicas(move, current(move)));
      const [first] = open;
      if (first === undefined) return;
      if (isMissing)
        throw new CliError(
          EXIT.data,
          `the move of ${nameOf(first)} was cancelled or changed`,
          'see `flotilla partition moves`',
        );
      report(progressLine(moves, new Set(open), placement) + waitText(open));
    }
  } finally {
    context.progress?.('');
  }
  throw new CliError(
    EXIT.interrupted,
    'stopped waiting; the moves continue',
    'follow or cancel them with `flotilla partition moves`',
  );
}

function retriable(error: unknown): string {
  if (error instanceof ClientError && error.retriable) return `retrying: ${error.message}`;
  throw error;
}

/** A deleted topic has nothing left to move, and a partition that Autopilot has given more replicas has outgrown its move. */
function hasArrived(move: Move, now: PlacedPartition | undefined): boolean {
  if (now === undefined || (now.ongoing === null && now.hosts.join() === move.to.join())) return true;
  // A running move has its old and its new replicas, and the node that lists the moves may not know of it yet.
  const mayBeUnlisted = now.ongoing === null && now.hosts.every((node) => [...move.from, ...move.to].includes(node));
  return hasMoreReplicas(move, now) && !mayBeUnlisted;
}

function hasMoreReplicas({ from, to }: Move, now: PlacedPartition | undefined): boolean {
  return from.length === to.length && (now?.replicas.length ?? 0) > to.length;
}

function progressLine(moves: readonly Move[], open: ReadonlySet<Move>, { partitions, disks }: Placement): string {
  let [copied, total] = [0, 0];
  for (const move of moves) {
    const now = open.has(move) ? partitions.get(nameOf(move)) : undefined;
    copied += now?.copiedBytes ?? move.bytes;
    total += now?.ongoing ? now.bytes * now.ongoing.adding.length : move.bytes;
  }
  const finished = moves.length - open.size;
  const share = total === 0 ? finished / moves.length : copied / total;
  const bar = '#'.repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, '-');
  const down = [...open].flatMap(({ to }) => to).find((node) => !disks.get(node));
  const counts = `${bytesText(copied)} of ${bytesText(total)}, ${finished}/${moves.length} done`;
  return `[${bar}] ${Math.floor(share * 100)}% ${counts}${down === undefined ? '' : `; node ${down} is down`}`;
}
