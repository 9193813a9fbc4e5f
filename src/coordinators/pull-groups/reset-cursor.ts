/**
 * How far one consumer of one partition has followed a reset of its group's offset.
 *
 * A reset is a committed offset with a mark. While the mark is there, the coordinator accepts only commits that name the reset, and
 * responds to the others with it. A consumer's commits name it once it has pulled from the new offset,
 * if they lie within what it has pulled since.
 *
 * ```
 *  reads the offset ─▶ offered ── pulls there ─────────────────────────────▶ resumed
 *                         │ pulls elsewhere                                     ▲
 *  commit is refused ─▶  due ── "offset moved" ─▶ told ── pulls there ──────────┘
 *                         ▲──────── pulls elsewhere ──┘
 * ```
 */

/** A response can be lost to a client's timeout. A client that ignores this many chooses its own offsets. */
const TELLS_MAX = 3;

export interface Reset {
  readonly id: string;
  readonly offset: number;
}

export class ResetCursor {
  readonly #onDue: () => void;
  #reset: Reset | null = null;
  #stage: 'offered' | 'due' | 'told' | 'resumed' = 'resumed';
  #tells = 0;
  /** The offsets that its pulls have covered since it resumed. */
  #lowest = 0;
  #highest = 0;

  /** @param onDue ends the consumer's waiting pull */
  constructor(onDue: () => void) {
    this.#onDue = onDue;
  }

  /** Its next pull must be told that the offset has moved. */
  get isDue(): boolean {
    return this.#stage === 'due';
  }

  /** Its commits are ignored. */
  get isBehind(): boolean {
    return this.#stage !== 'resumed';
  }

  /** The id that a commit of this offset carries. A lite pull consumer repeats its old offset until the next poll. */
  followedBy(offset: number): string | undefined {
    return this.isBehind || offset < this.#lowest || offset > this.#highest ? undefined : this.#reset?.id;
  }

  /** It has read the committed offset, which is this reset or none. */
  onFetched(reset: Reset | null): void {
    if (reset?.id !== this.#reset?.id || this.isDue) this.#start(reset, reset === null ? 'resumed' : 'offered');
  }

  onRefused(reset: Reset): void {
    if (reset.id === this.#reset?.id) return;
    this.#start(reset, 'due');
    this.#onDue();
  }

  onPull(offset: number): void {
    if (this.isBehind) this.#lowest = this.#highest = offset;
    this.cover(offset);
    if (this.#stage === 'offered' || this.#stage === 'told')
      this.#stage = offset === this.#reset?.offset || this.#tells >= TELLS_MAX ? 'resumed' : 'due';
  }

  /** A pull began or ended at this offset. */
  cover(offset: number): void {
    this.#lowest = Math.min(this.#lowest, offset);
    this.#highest = Math.max(this.#highest, offset);
  }

  /** The offset that a pull must be sent to now, or null. */
  redirect(): number | null {
    if (!this.isDue || this.#reset === null) return null;
    this.#stage = 'told';
    this.#tells += 1;
    return this.#reset.offset;
  }

  #start(reset: Reset | null, stage: 'offered' | 'due' | 'resumed'): void {
    this.#reset = reset;
    this.#stage = stage;
    this.#tells = 0;
  }
}
