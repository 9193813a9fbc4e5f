/**
 * Where logs may begin: at 0, unless somebody has asked for the deletion of more, or there is more than the topic is to keep.
 *
 * ```
 *  add('r', null) ─▶ ask('r', 0, 17) ─▶ begins at 17: as asked     at 18: one record too many
 * ```
 *   D1  what is gone somebody wanted gone: records below a log's start are owed by nobody
 */
export class LogStarts {
  /** Bytes that retention leaves of each partition, by topic; null: there is none. */
  readonly #kept = new Map<string, number | null>();
  /** By topic and partition: everything below has been asked to be deleted. */
  readonly #asked = new Map<string, number>();

  /** Topics that were not added may begin anywhere. */
  add(topic: string, bytesKept: number | null): void {
    this.#kept.set(topic, bytesKept);
  }

  /** To be called before it is asked for. */
  ask(topic: string, partition: number, offset: number): void {
    this.#asked.set(`${topic}/${partition}`, Math.max(this.#asked.get(`${topic}/${partition}`) ?? 0, offset));
  }

  /** Where a log may begin at most: infinity where nobody has asked for it. */
  highest(topic: string, partition: number): number {
    return this.#kept.get(topic) === null ? (this.#asked.get(`${topic}/${partition}`) ?? 0) : Number.POSITIVE_INFINITY;
  }

  /**
   * Why a log must not begin at `start`; null: it may.
   *
   * @param bytesLeft of its segments from there on; null: not known
   */
  invalid(topic: string, partition: number, start: number, bytesLeft: number | null): string | null {
    const kept = this.#kept.get(topic);
    const place = `${topic}/${partition}`;
    const asked = this.#asked.get(place) ?? 0;
    if (kept === undefined || start <= asked) return null;
    if (kept === null) return `${place} starts at ${start}, but deletion was requested only below ${asked}`;
    if (bytesLeft === null || bytesLeft >= kept) return null;
    return `${place} starts at ${start} with ${bytesLeft} bytes left, but retention must keep ${kept}`;
  }
}
