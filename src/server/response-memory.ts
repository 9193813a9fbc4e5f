/**
 * Responses that wait in the queues of sockets, over all client connections: what slow readers cost this node in memory.
 *
 * ```
 *  0 ──────────── max ──────────────── 2 × max
 *     all go on    │  over: who has      │  full: nobody gets a large response
 *                  │  unsent responses   │
 *                  │  waits              │      each ends a quarter of max lower than it began
 * ```
 * While it is full, consumers that keep up with small messages go on, until they have a quarter of max unsent between them.
 * One response may go beyond: a request that is being handled when the memory runs out is answered.
 */

/** What a single answer may always hold. */
const ANSWER_BYTES_MIN = 64 << 10;

/** One per node. */
export class ResponseMemory {
  readonly max: number;
  readonly #onChange: () => void;
  /** Bytes. */
  queued = 0;
  /** The part of `queued` by which single connections exceed their share, as with one very large message. */
  excess = 0;
  /** The connections that have an excess. */
  exceeding = 0;
  /** The part of `queued` that consumers of small messages were given while it was {@link full}. */
  #lent = 0;
  /** Bytes of messages that the queue engine is reading or relaying (delivery-memory.ts). */
  reserved = 0;
  /** True: who has unsent responses gets no more. */
  over = false;
  /** True: nobody gets a large response. */
  full = false;
  /** How often it became {@link over}. */
  shortages = 0;
  /** Answers that were queued, since the start. */
  answers = 0;

  /**
   * @param max bytes
   * @param onChange called when `over`, `full` or `lends` changes, inside {@link note} or {@link noteLent}
   */
  constructor(max: number, onChange: () => void) {
    this.max = max;
    this.#onChange = onChange;
  }

  /** The excess of a connection that is alone with one. It does not count against the others. */
  get #loneExcess(): number {
    return this.exceeding === 1 ? this.excess : 0;
  }

  /**
   * The part of `queued` by which shares shrink, so that many slow clients do not add up. A few that hold very large messages
   * get no more, so their excess is left out: up to half the limit, or all of it if there is only one.
   */
  get crowded(): number {
    return this.queued - (this.#loneExcess || Math.min(this.excess, this.max / 2));
  }

  /** Bytes that the next answer should keep to. */
  get left(): number {
    const unreserved = this.max - this.reserved;
    // Beside a stalled large message, it stays as large as a subscription's share (delivery-memory.ts).
    return Math.max(ANSWER_BYTES_MIN, unreserved - this.queued, Math.floor((unreserved - this.crowded) / 8));
  }

  /** Even the deliveries that were on their way when it became {@link full} are too many. */
  get isOverrun(): boolean {
    return this.queued > 3 * this.max;
  }

  /** True: {@link full} does not hold for the consumers of small messages. */
  get lends(): boolean {
    return this.#lent < this.max / 4;
  }

  noteLent(change: number): void {
    const { lends } = this;
    this.#lent += change;
    if (this.lends !== lends) this.#onChange();
  }

  /** The queue of a connection has grown or shrunk by so many bytes. */
  note(change: number): void {
    this.queued += change;
    if (change > 0) this.answers += 1;
    const over = this.queued > this.max * (this.over ? 0.75 : 1);
    const full = this.queued - this.#loneExcess > this.max * (this.full ? 1.75 : 2);
    const hasChanged = over !== this.over || full !== this.full;
    if (over && !this.over) this.shortages += 1;
    this.over = over;
    this.full = full;
    if (hasChanged) this.#onChange();
  }
}
