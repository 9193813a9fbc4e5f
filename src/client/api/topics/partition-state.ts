/**
 * A consumer's place in one partition. Only these transitions change it, and they have no other effects.
 *
 * ```
 *  unassigned ─assign─▶ locating ─locate─▶ moved ─begin─▶ running ─cancel─▶ stopped ─onLost─▶ lost
 *                                            ▲               ▲                 │               │
 *          moveTo, or assign to another start┘               └──────begin──────┴───────────────┘
 * ```
 *
 * Handlers can outlive `running`. They advance the position while it is `stopped` or `lost`, and never after a move.
 */
import { assert } from '../../../../raft/index.ts';
import type { Start, StartBound } from './start-bound.ts';

export type PartitionPhase = 'unassigned' | 'locating' | 'moved' | 'running' | 'stopped' | 'lost';

export class PartitionState {
  #phase: PartitionPhase = 'unassigned';
  #topicId: string | null = null;
  #position = 0;
  #lookup: StartBound | null = null;
  #moves = 0;
  #committed: number | null = null;
  /** The offsets at which the group can be if nobody else has moved it. Null stands for no offset. */
  #expected: readonly (number | null)[] = [];

  get phase(): PartitionPhase {
    return this.#phase;
  }

  /** The topic that `position` belongs to. Null before the first assignment. */
  get topicId(): string | null {
    return this.#topicId;
  }

  /** The next offset to handle, and the one to commit. It means nothing while `unassigned` or `locating`. */
  get position(): number {
    return this.#position;
  }

  /** Set while `locating`. */
  get lookup(): StartBound | null {
    return this.#lookup;
  }

  /** How often it was moved. Finding its start does not count. */
  get moves(): number {
    return this.#moves;
  }

  /** The group's offset, as last read or written by this member. */
  get committed(): number | null {
    return this.#committed;
  }

  /** Its running handlers belong to an earlier position. */
  get isMoved(): boolean {
    return this.#phase === 'moved' || this.#phase === 'locating';
  }

  get isCancelled(): boolean {
    return this.#phase !== 'running';
  }

  /** If nobody else has moved the group's offset, what this member handled but could not commit is not repeated. */
  assign(topicId: string, start: Start, committed: number | null): void {
    const keepsPosition = topicId === this.#topicId && this.#lookup === null && this.#expected.includes(committed);
    this.#topicId = topicId;
    this.onCommitted(committed);
    if (keepsPosition) this.cancel();
    else if (typeof start === 'number') this.moveTo(start);
    else [this.#phase, this.#position, this.#lookup] = ['locating', 0, start];
  }

  /** The result of its `lookup`. A move in the meantime overrides it. */
  locate(offset: number): void {
    if (this.#phase === 'locating') [this.#phase, this.#position, this.#lookup] = ['moved', offset, null];
  }

  moveTo(offset: number): void {
    assert(this.#topicId !== null, 'a partition is moved before its first assignment');
    [this.#phase, this.#position, this.#lookup] = ['moved', offset, null];
    this.#moves += 1;
  }

  /** Drops all records that have not started, also those that are pushed later. */
  cancel(): void {
    if (this.#phase === 'running') this.#phase = 'stopped';
  }

  /** Another member may have the partition, so the next start handles every record from `position` on. */
  onLost(): void {
    if (this.#phase === 'running' || this.#phase === 'stopped') this.#phase = 'lost';
  }

  /** Call it once no handler runs. Returns whether earlier attempts and finished records still count. */
  begin(): boolean {
    const phase = this.#phase;
    assert(phase === 'moved' || phase === 'stopped' || phase === 'lost', `a partition starts while it is ${phase}`);
    this.#phase = 'running';
    return phase === 'stopped';
  }

  /** The log has been handled up to `offset`. That is below the position if the log has lost its end. */
  finishAt(offset: number): void {
    const phase = this.#phase;
    if (phase === 'running' || phase === 'stopped' || phase === 'lost') this.#position = offset;
  }

  advanceTo(offset: number): void {
    if (offset > this.#position) this.finishAt(offset);
  }

  /** The commit can take effect even if it gets no response. */
  onCommitSent(offset: number): void {
    this.#expected = [this.#committed, offset];
  }

  onCommitted(offset: number | null): void {
    this.#committed = offset;
    this.#expected = [offset];
  }

  /** A seek was not committed, so the next assignment starts from the group's offset. */
  onSeekAbandoned(): void {
    this.#expected = [];
  }
}
