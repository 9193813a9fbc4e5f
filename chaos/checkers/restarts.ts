/**
 * D8 over restarts: what a replica with flush=always said was durable is there when its node comes back on the same directory.
 * D7: of other logs all that was written is there when only the process has died, or the log says that it is damaged.
 * P7: what others have lost with the power is remembered until they have followed a leader.
 *
 * Compared with what the core said, not with disk images: together with `ballots.ts` and the power losses it shows whoever
 * says so too early, or forgets at start.
 */
import { lastPosition, METADATA_GROUP, termBefore } from '../../raft/index.ts';
import type { CoreState, Offset, Term } from '../../raft/index.ts';
import type { Replica } from '../../src/replication/replica/index.ts';
import { checked } from '../activity.ts';
import type { SimDisk } from '../sim/index.ts';
import { violated } from '../workload/history.ts';

/** How a life of a replica began that had lost something. */
interface Loss {
  readonly records: number;
  /** Log end and term when it began. */
  readonly end: Offset;
  readonly term: Term;
}

/** Ghost: what has befallen a disk. */
type DiskFate = Readonly<Pick<SimDisk, 'restores' | 'losses'>>;

/** It died while it stored a snapshot of another history than its log's: the start has dropped that log, however long. */
function isReplaced(former: CoreState, { log }: CoreState): boolean {
  return former.storing === 'last chunk' && log.start === log.end && termBefore(former, log.end) !== log.startTerm;
}

/** The start has replaced a damaged metadata log by a peer's snapshot of a later term. */
function isSuperseded(former: CoreState, { group, core: { log } }: Replica): boolean {
  return group === METADATA_GROUP && log.start === log.end && log.startTerm > lastPosition(former.log).term;
}

export class Restarts {
  /** By group and directory: the log end, of logs that are not flushed always. */
  readonly #ends = new Map<string, { readonly end: Offset; readonly losses: number }>();
  readonly #losses = new WeakMap<Replica, Loss>();
  /** By group, directory, and how often that was replaced by an older copy of itself: such a copy owes nothing. */
  readonly #durable = new Map<string, { readonly end: Offset; readonly core: CoreState }>();
  readonly #diskOf: (node: number) => DiskFate;

  constructor(diskOf: (node: number) => DiskFate) {
    this.#diskOf = diskOf;
  }

  /** The replica has just come to be. `rebuilt`: in place of another in the same life of its node. An empty log is a new one. */
  begin(name: string, replica: Replica, rebuilt: boolean): void {
    const key = this.#keyOf(replica);
    const before = this.#durable.get(key);
    const { log, config, term } = replica.core;
    const had = this.#ends.get(key);
    if (!rebuilt && had !== undefined) checked('D7');
    if (!rebuilt && had !== undefined && log.end < had.end) {
      this.#losses.set(replica, { records: had.end - log.end, end: log.end, term });
      if (log.end > 0 && this.#diskOf(config.self.node).losses === had.losses)
        violated(
          'D7',
          `node ${config.self.node} recovered ${name} with log end ${log.end}, but had written up to ${had.end}`,
        );
    }
    if (
      !rebuilt &&
      before !== undefined &&
      log.end > 0 &&
      log.end < before.end &&
      !isReplaced(before.core, replica.core) &&
      !isSuperseded(before.core, replica)
    )
      violated(
        'D8',
        `node ${config.self.node} recovered ${name} with log end ${log.end}, but had synced up to ${before.end}`,
      );
    this.#ends.delete(key);
    this.note(replica);
  }

  /** Its durable end has moved. */
  note(replica: Replica): void {
    const { core, log } = replica;
    const key = this.#keyOf(replica);
    const isFlushed = log.settings.flush === 'always' || core.config.policy === 'quorum';
    if (isFlushed) this.#durable.set(key, { end: core.durableEnd, core });
    else this.#durable.delete(key);
    // As of when the replica began: its last step is looked at after the power loss that has ended it.
    const losses = this.#ends.get(key)?.losses ?? this.#diskOf(core.config.self.node).losses;
    if (isFlushed) this.#ends.delete(key);
    else this.#ends.set(key, { end: core.durableEnd, losses });
  }

  /** P7: records that this life of the replica began without, and whether it has followed or led since; null: it lost none. */
  lossOf(replica: Replica): { readonly records: number; readonly hasHeard: boolean } | null {
    const loss = this.#losses.get(replica);
    if (loss === undefined) return null;
    const { role, log, term } = replica.core;
    const isFollowing = role.kind === 'leader' || ('contactAt' in role && role.contactAt !== null);
    return { records: loss.records, hasHeard: isFollowing || log.end !== loss.end || term !== loss.term };
  }

  /** Its log has failed: it may be deleted and begun anew. */
  forget(replica: Replica): void {
    this.#durable.delete(this.#keyOf(replica));
    this.#ends.delete(this.#keyOf(replica));
  }

  #keyOf({ core, group }: Replica): string {
    const { self } = core.config;
    return `${group} ${self.directory} ${this.#diskOf(self.node).restores}`;
  }
}
