/** State besides the unfinished messages that needs a part of a queue's log. The reclaimer asks each before it moves the log start. */
export interface Retainer {
  /** The lowest offset that it still needs; Infinity if there is none. */
  neededFrom(): number;
  /** About how many bytes of the log it needs. They do not count as finished. */
  bytes(): number;
  /**
   * Appends some of what it needs below `end` again, and resolves once that is committed. False: it made no progress.
   * A retainer without this method holds the log start back.
   */
  repeat?(end: number): Promise<boolean>;
}
