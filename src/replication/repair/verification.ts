/**
 * Has replicas of one group read their logs from disk, and compares their digests. It runs on any node.
 *
 * The replicas advance in step, so each is read once. Those that are furthest behind read next, and stop where another one
 * stands, or where one's digests begin or end. Two logs with the same term at the same offset must be equal up to there (log
 * matching), so only such digests are compared.
 */
import { offset } from '../../../raft/index.ts';
import type { GroupId, NodeId, Offset } from '../../../raft/index.ts';
import { covers } from '../../../storage/index.ts';
import type { OffsetRange } from '../../../storage/index.ts';
import type { Method, RpcClient } from '../rpc/index.ts';
import { EXTENT, FINISH, MISMATCH, overlaps, RANGES_MAX, STEP, STEP_BYTES_MAX } from './verify-methods.ts';
import type { Extent, Found, Offline, Remaining, Step } from './verify-methods.ts';

export interface VerifiedReplica {
  readonly node: NodeId;
  /** It has been read up to here. */
  position: Offset;
  extent: Extent | null;
  foundCount: number;
  checkedBytes: number;
  /** Ascending, including what has been repaired since. */
  damaged: readonly OffsetRange[];
  /** Set by `finish`. */
  remaining: Remaining | null;
  /** Why it could not be checked. */
  failure: { readonly reason: string } | null;
}

export interface DifferingRange extends OffsetRange {
  readonly nodes: readonly [NodeId, NodeId];
}

/** The replicas that could be compared in a range, grouped by equal copies. */
export interface Disagreement extends OffsetRange {
  readonly copies: readonly (readonly NodeId[])[];
}

export class Verification {
  readonly group: GroupId;
  replicas: readonly VerifiedReplica[];
  readonly mismatches: DifferingRange[] = [];
  /** The first range for each way in which the replicas disagree. */
  readonly disagreements: Disagreement[] = [];
  checkedBytes = 0;
  readonly #rpc: RpcClient;
  readonly #silent: Set<NodeId>;
  #end = Infinity;

  /** @param silent nodes that have timed out; verifications that share it wait for each node only once */
  constructor(rpc: RpcClient, group: GroupId, nodes: readonly NodeId[], silent = new Set<NodeId>()) {
    this.#rpc = rpc;
    this.group = group;
    this.#silent = silent;
    const unread = { position: offset(0), extent: null, foundCount: 0, damaged: [], remaining: null, failure: null };
    this.replicas = nodes.map((node) => ({ node, checkedBytes: 0, ...unread }));
  }

  get totalBytes(): number {
    return this.replicas.reduce((sum, { extent }) => sum + (extent?.bytes ?? 0), 0);
  }

  /** Learns where the logs begin and end. Called again, it adds what has been appended, and retries the replicas that failed. */
  async open(): Promise<void> {
    const opened = this.replicas.map(async (replica) => {
      replica.failure = null;
      const extent = await this.#call(replica, EXTENT, this.group);
      if (extent === null) return;
      if (replica.extent === null) replica.foundCount = extent.foundCount;
      replica.extent = extent;
      replica.position = offset(Math.max(replica.position, extent.base));
      replica.damaged = merged(replica.damaged, extent.holes);
    });
    await Promise.all(opened);
  }

  /** Leaves out all other offsets and nodes. */
  restrict({ base, end }: OffsetRange, nodes: readonly NodeId[]): void {
    this.replicas = this.replicas.filter(({ node }) => nodes.includes(node));
    for (const replica of this.replicas) replica.position = offset(Math.max(replica.position, base));
    this.#end = end;
  }

  /** Opens the replicas and reads only `range`. */
  async readRange(range: OffsetRange): Promise<void> {
    await this.open();
    this.restrict(
      range,
      this.replicas.map(({ node }) => node),
    );
    for (;;) if ((await this.step(STEP_BYTES_MAX)) === null) return;
  }

  /** Reads about `bytesMax` of each replica that is due. Resolves to the bytes read, or null if nothing is left. */
  async step(bytesMax: number): Promise<number | null> {
    const unread = this.replicas.filter(
      ({ failure, position, extent }) => failure === null && position < Math.min(this.#end, extent?.end ?? 0),
    );
    if (unread.length === 0) return null;
    const base = offset(Math.min(...unread.map(({ position }) => position)));
    const stops = [...unread.map(({ position }) => position), ...unread.flatMap(digestLimits)];
    const end = offset(Math.min(this.#end, ...stops.filter((stop) => stop > base)));
    const due = unread.filter(({ position }) => position === base);
    const before = this.checkedBytes;
    const first = await Promise.all(due.map((replica) => this.#read(replica, { base, end }, bytesMax)));
    const reached = Math.min(end, Math.max(...due.map(({ position }) => position)));
    // This read has found a hole. The next ones stop at its edges, so that the batches beside it are compared.
    if (due.length > 1 && due.flatMap(digestLimits).some((limit) => base < limit && limit < reached)) {
      for (const replica of due) replica.position = base;
      return this.checkedBytes - before;
    }
    // Copies that differ in size stop at different offsets.
    const shared = offset(Math.min(end, ...first.map((step) => (step?.digest ? step.end : end))));
    const steps = await Promise.all(
      due.map(async (replica, at) => {
        const step = first[at] ?? null;
        const isLonger = step?.digest && step.end > shared && shared < end;
        return {
          node: replica.node,
          step: isLonger ? await this.#read(replica, { base, end: shared }, bytesMax) : step,
        };
      }),
    );
    for (const [at, one] of steps.entries())
      for (const other of steps.slice(at + 1))
        if (differ(one.step, other.step)) await this.#report({ base, end: shared, nodes: [one.node, other.node] });
    this.#noteDisagreement({ base, end: shared }, steps);
    return this.checkedBytes - before;
  }

  /** Checks the snapshots and learns which damage remains. With `repair`, each damaged replica first tries to repair itself. */
  async finish(repair: boolean, replicas: readonly VerifiedReplica[] = this.replicas): Promise<void> {
    const finished = replicas.map(async (replica) => {
      const response = await this.#call(replica, FINISH, { group: this.group, since: replica.foundCount, repair });
      replica.remaining = response;
      if (response !== null) this.#note(replica, { ...response, found: [...response.found, ...response.holes] });
    });
    await Promise.all(finished);
  }

  async #read(replica: VerifiedReplica, range: OffsetRange, bytesMax: number): Promise<Step | null> {
    const step = await this.#call(replica, STEP, { group: this.group, since: replica.foundCount, ...range, bytesMax });
    if (step === null) return null;
    this.#note(replica, step);
    if (step.end > range.base) {
      replica.position = step.end;
      return step;
    }
    replica.failure = { reason: `the log changed while offset ${range.base} was read` };
    return null;
  }

  #note(replica: VerifiedReplica, { found, foundCount, bytes }: Found): void {
    replica.damaged = merged(replica.damaged, found);
    replica.foundCount = foundCount;
    replica.checkedBytes += bytes;
    this.checkedBytes += bytes;
  }

  #noteDisagreement(range: OffsetRange, steps: readonly { readonly node: NodeId; readonly step: Step | null }[]): void {
    const compared = steps.filter((one) => steps.some((other) => differ(one.step, other.step)));
    if (compared.length === 0) return;
    const copies = [...new Set(compared.map(({ step }) => step?.digest?.value))].map((value) =>
      compared.filter(({ step }) => step?.digest?.value === value).map(({ node }) => node),
    );
    if (!this.disagreements.some((known) => known.copies.join(';') === copies.join(';')))
      this.disagreements.push({ ...range, copies });
  }

  /** Both nodes are told, so that their status shows it. One that misses this finds it in its own scrub. */
  async #report(mismatch: DifferingRange): Promise<void> {
    if (this.mismatches.length >= RANGES_MAX) return;
    this.mismatches.push(mismatch);
    const { base, end, nodes } = mismatch;
    const tell = (node: NodeId, peer: NodeId): Promise<unknown> =>
      this.#rpc.call(node, MISMATCH, { group: this.group, base, end, peer });
    await Promise.all([tell(nodes[0], nodes[1]), tell(nodes[1], nodes[0])]);
  }

  async #call<Request, Response extends object>(
    replica: VerifiedReplica,
    method: Method<Request, Response | Offline>,
    request: Request,
  ): Promise<Response | null> {
    const { node } = replica;
    if (this.#silent.has(node)) replica.failure ??= { reason: `node ${node} is not responding` };
    if (replica.failure !== null) return null;
    const result = await this.#rpc.call(node, method, request);
    if (result.kind === 'error') {
      if (result.code === 'timeout') this.#silent.add(node);
      replica.failure = { reason: result.message };
    } else if ('offline' in result.value) replica.failure = { reason: result.value.offline };
    else return result.value;
    return null;
  }
}

export function isRepaired({ remaining }: VerifiedReplica, range: OffsetRange): boolean {
  return remaining !== null && !remaining.holes.some((hole) => overlaps(hole, range));
}

/**
 * Whether one of `nodes` has a batch of `hole`, can close it, or cannot be asked. A compaction gap beside their own damage does not
 * count: it holds no record, and a repair may be unable to use it.
 */
export async function mayFill(
  rpc: RpcClient,
  group: GroupId,
  nodes: readonly NodeId[],
  hole: OffsetRange,
): Promise<boolean> {
  const [first, second] = [new Verification(rpc, group, nodes), new Verification(rpc, group, nodes)];
  await first.readRange(hole);
  // A repair uncovers the intact batches inside their own holes.
  await first.finish(true);
  const closes = (donor: VerifiedReplica): boolean =>
    donor.extent !== null && covers(donor.extent, hole) && isRepaired(donor, hole);
  if (first.replicas.some((donor) => donor.failure !== null || closes(donor))) return true;
  await second.readRange(hole);
  return second.checkedBytes > 0 || second.replicas.some(({ failure }) => failure !== null);
}

/** A step has a digest only if it is committed, uncompacted and without a hole. */
function digestLimits({ extent, damaged }: VerifiedReplica): readonly Offset[] {
  const edges = damaged.flatMap(({ base, end }) => [base, end]);
  return extent === null ? edges : [extent.compactedEnd, extent.highWatermark, extent.end, ...edges];
}

function differ(one: Step | null, other: Step | null): boolean {
  if (!one?.digest || !other?.digest) return false;
  return one.end === other.end && one.digest.term === other.digest.term && one.digest.value !== other.digest.value;
}

/** Beyond the limit, the last range grows to cover the rest. */
function merged(known: readonly OffsetRange[], added: readonly OffsetRange[]): readonly OffsetRange[] {
  if (added.length === 0) return known;
  const ranges: OffsetRange[] = [];
  for (const range of [...known, ...added].sort((left, right) => left.base - right.base)) {
    const last = ranges.at(-1);
    if (last === undefined || (range.base >= last.end && ranges.length < RANGES_MAX)) ranges.push(range);
    else ranges[ranges.length - 1] = { base: last.base, end: offset(Math.max(last.end, range.end)) };
  }
  return ranges;
}
