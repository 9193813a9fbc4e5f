/**
 * Forgets idle producers, also across restarts. The log does not say when a batch was appended, and clients choose its timestamp,
 * so each replica stores a few marks of its own: everything below this offset had been appended by that time.
 *
 * An expired producer can return: for one more period on a replica that is copied anew, and for 15 minutes after a crash within
 * 30 s of its expiry.
 */
import { offset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import type { Replica } from '../../replication/replica/index.ts';
import type { ProducerState } from './producer-state.ts';
import { RETRY_PERIOD_MS } from './producer-window.ts';

/** Saved at the offset below which producers have expired. */
const EXPIRED_NAME = 'producers-expired';
const EXPIRED_STATE = Buffer.from('{}');
/** JSON: `[[end, wall time] …]`. */
const MARKS_NAME = 'append-times';
const MARKS_PER_PERIOD = 16;
const MARKS_MAX = 2 * MARKS_PER_PERIOD;

export interface ExpiryOptions {
  readonly replica: () => Replica;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly wallNow: () => number;
  /** Producers of which nothing was seen for so long are forgotten (Kafka: producer.id.expiration.ms). */
  readonly expirationMs: () => number;
  readonly highWatermark: () => Offset;
  /** False while producers cannot write to the partition, as far as this replica knows. */
  readonly isAvailable: () => boolean;
}

interface Mark {
  readonly end: number;
  readonly wallTime: number;
  /** Monotonic; null for a mark that was loaded. */
  readonly at: number | null;
}

export interface SavedExpiry {
  readonly expiredEnd: number;
  readonly marks: Mark[];
}

export class ProducerExpiry {
  readonly #state: ProducerState;
  readonly #options: ExpiryOptions;
  #marks: Mark[] = [];
  #appendedAt = 0;
  /** The last start or outage. */
  #interruptedAt = -Infinity;
  /** Producers have expired below the first offset, and that is saved below the second. */
  #expiredEnd = 0;
  #savedEnd = 0;

  constructor(state: ProducerState, options: ExpiryOptions) {
    this.#state = state;
    this.#options = options;
  }

  /** The batches below it are committed, and older than the expiry. */
  get expiredEnd(): number {
    return this.#savedEnd;
  }

  async load(): Promise<SavedExpiry> {
    const { log } = this.#options.replica();
    const [expired, marks] = await Promise.all([
      log.loadState(EXPIRED_NAME, log.logEnd),
      log.loadState(MARKS_NAME, log.logEnd),
    ]);
    const rows = marks === null ? [] : (JSON.parse(Buffer.from(marks.state).toString()) as [number, number][]);
    return { expiredEnd: expired?.end ?? 0, marks: rows.map(([end, wallTime]) => ({ end, wallTime, at: null })) };
  }

  /** The state has been rebuilt, and counts all producers as seen now. */
  resume({ expiredEnd, marks }: SavedExpiry): void {
    this.#marks = marks;
    this.#savedEnd = this.#expiredEnd = expiredEnd;
    this.#appendedAt = this.#interruptedAt = this.#options.now();
    this.#state.expireBelow(expiredEnd);
  }

  onAppended(now: number): void {
    this.#appendedAt = now;
    this.#expire(now, 0);
  }

  /** Call it periodically. Compaction needs the marks even if the state has nobody, as in an imported log. */
  check(): void {
    const { replica, wallNow, expirationMs, isAvailable } = this.#options;
    if (this.#state.size === 0 && !replica().log.settings.compact) return;
    const now = this.#options.now();
    this.#mark(now);
    if (!isAvailable()) this.#interruptedAt = now;
    const isOld = ({ at, wallTime }: Mark): boolean => (at === null ? wallNow() - wallTime : now - at) > expirationMs();
    const firstRecent = this.#marks.findIndex((mark) => !isOld(mark));
    const old = this.#marks[(firstRecent < 0 ? this.#marks.length : firstRecent) - 1];
    this.#expire(now, old?.end ?? 0);
  }

  #mark(now: number): void {
    const { replica, wallNow, expirationMs } = this.#options;
    const [end, last] = [this.#committedEnd(), this.#marks.at(-1)];
    if (end <= Math.max(last?.end ?? 0, this.#expiredEnd)) return;
    const wallTime = Math.ceil(wallNow() - (now - this.#appendedAt));
    const slotOf = (time: number): number => Math.floor((time * MARKS_PER_PERIOD) / expirationMs());
    // The new mark covers those that it replaces, also any that a clock which was ahead has left.
    const earlier = this.#marks.filter(
      (mark) => mark.end > this.#expiredEnd && slotOf(mark.wallTime) < slotOf(wallTime),
    );
    this.#marks = [...earlier, { end, wallTime, at: this.#appendedAt }].slice(-MARKS_MAX);
    const rows = this.#marks.map((mark) => [mark.end, mark.wallTime]);
    replica().log.saveState(MARKS_NAME, end, Buffer.from(JSON.stringify(rows)));
  }

  #expire(now: number, oldEnd: number): void {
    const expirationMs = this.#options.expirationMs();
    // A producer must get the chance to repeat what an outage left unanswered.
    if (now - this.#interruptedAt < Math.min(RETRY_PERIOD_MS, expirationMs / 2)) return;
    if (oldEnd > this.#expiredEnd) this.#state.expireBelow(oldEnd);
    this.#expiredEnd = Math.max(this.#expiredEnd, oldEnd, this.#state.expire(now - expirationMs));
    if (this.#expiredEnd === this.#savedEnd) return;
    const end = Math.min(this.#expiredEnd, this.#committedEnd());
    if (end <= this.#savedEnd) return;
    this.#savedEnd = end;
    this.#options.replica().log.saveState(EXPIRED_NAME, offset(end), EXPIRED_STATE);
  }

  /** A truncation would drop a state that is saved above it. */
  #committedEnd(): Offset {
    return offset(Math.min(this.#options.highWatermark(), this.#options.replica().log.logEnd));
  }
}
