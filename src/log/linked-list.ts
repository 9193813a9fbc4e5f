/** A list whose items hold their own links. Unlike a `Set`, it hashes nothing and allocates nothing per item. */

/** An item is in at most one list. */
export interface Linked {
  /** Undefined while it is in no list. */
  previous?: this | null | undefined;
  next?: this | null | undefined;
}

export class LinkedList<Item extends Linked> {
  size = 0;
  #first: Item | null = null;
  #last: Item | null = null;

  /** Also visits items that are added meanwhile. Of the visited items, only the current one may be deleted. */
  *[Symbol.iterator](): Generator<Item, void> {
    let kept: Item | null = null;
    for (let item = this.#first; item !== null; item = kept === null ? this.#first : (kept.next ?? null)) {
      yield item;
      if (this.has(item)) kept = item;
    }
  }

  has(item: Item): boolean {
    return item.previous !== undefined;
  }

  add(item: Item): void {
    item.previous = this.#last;
    item.next = null;
    if (this.#last === null) this.#first = item;
    else this.#last.next = item;
    this.#last = item;
    this.size += 1;
  }

  delete(item: Item): boolean {
    const { previous, next = null } = item;
    if (previous === undefined) return false;
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    item.previous = undefined;
    item.next = undefined;
    this.size -= 1;
    return true;
  }
}
