/**
 * Keeps a sender's keyed messages in order while their topic gains partitions.
 *
 * All unsettled messages of a topic are placed by one partition count. Once a higher count is known, new messages wait until those
 * have been stored or refused. The refused and the waiting ones are then placed by the new count, in the order of their sends.
 */

/**
 * Sends a message to its key's partition among `count`, and calls `done`: with the topic's count if `count` was refused. A message that
 * is held for disk space calls it early, and again with its outcome.
 */
export type PlaceByKey = (count: number, done: (newCount: number | null) => void) => void;

interface Send {
  readonly number: number;
  readonly place: PlaceByKey;
}

interface Line {
  count: number;
  highestCount: number;
  unsettled: number;
  readonly waiting: Send[];
}

export class KeyPlacement {
  /** By topic id, while it has unsettled messages. */
  readonly #lines = new Map<string, Line>();
  #sends = 0;

  /** @param count the partitions that the sender knows of */
  send(topicId: string, count: number, place: PlaceByKey): void {
    this.#add(topicId, count, { number: (this.#sends += 1), place });
  }

  #add(topicId: string, count: number, send: Send): void {
    const line = this.#lines.get(topicId) ?? { count, highestCount: count, unsettled: 0, waiting: [] };
    this.#lines.set(topicId, line);
    line.highestCount = Math.max(line.highestCount, count);
    if (line.highestCount > line.count) return void line.waiting.push(send);
    line.unsettled += 1;
    this.#place(topicId, line, send);
  }

  #place(topicId: string, line: Line, send: Send): void {
    let isSettled = false;
    send.place(line.count, (newCount) => {
      if (isSettled) return newCount === null ? undefined : this.#add(topicId, newCount, send);
      isSettled = true;
      if (newCount !== null) {
        line.highestCount = Math.max(line.highestCount, newCount);
        line.waiting.push(send);
      }
      if ((line.unsettled -= 1) > 0) return;
      if (line.waiting.length === 0) return void this.#lines.delete(topicId);
      const sends = line.waiting.splice(0).sort((left, right) => left.number - right.number);
      [line.count, line.unsettled] = [line.highestCount, sends.length];
      for (const each of sends) this.#place(topicId, line, each);
    });
  }
}
