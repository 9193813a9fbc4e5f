/**
 * Finds the patterns that may match a name, without testing all of them. It holds plain patterns: literal text and `.`, with or
 * without anchors. They are sorted, so the patterns with a common prefix form a range, and a search narrows it like a trie.
 */

/** A name is searched between two of these. */
const ANCHOR = '\n';
const ANY = '\0';
const PLAIN = /^(\^?)((?:[^\\^$*+?()[\]{}|]|\\[^\dA-Za-z])*)(\$?)$/;

/** Null if the pattern is not plain. */
export function plainKey(pattern: string): string | null {
  const [, start, text, end] = PLAIN.exec(pattern) ?? [];
  if (text === undefined) return null;
  const literal = text.replaceAll(/\\(.)|\./gs, (_match, escaped?: string) => escaped ?? ANY);
  return `${start ? ANCHOR : ''}${literal}${end ? ANCHOR : ''}`;
}

/** Immutable. A change copies the array of references. */
export class PatternIndex<Entry extends { readonly key: string }> {
  readonly #sorted: readonly Entry[];

  constructor(sorted: readonly Entry[] = []) {
    this.#sorted = sorted;
  }

  with(entry: Entry): PatternIndex<Entry> {
    const at = firstIndex(0, this.#sorted.length, (index) => (this.#sorted[index] as Entry).key >= entry.key);
    return new PatternIndex(this.#sorted.toSpliced(at, 0, entry));
  }

  without(entry: Entry): PatternIndex<Entry> {
    return new PatternIndex(this.#sorted.filter((each) => each !== entry));
  }

  /** Includes every entry that matches. A name that contains one of the two markers can add others. */
  candidates(name: string): ReadonlySet<Entry> {
    const text = `${ANCHOR}${name}${ANCHOR}`;
    const found = new Set<Entry>();
    // The keys from `low` to `high` have the same first `depth` characters, and those match the text before `at`.
    const search = (low: number, high: number, depth: number, at: number): void => {
      if (low === high) return;
      const firstLonger = this.#firstFrom(low, high, depth, 0);
      for (let index = low; index < firstLonger; index += 1) found.add(this.#sorted[index] as Entry);
      if (at === text.length) return;
      const firstLiteral = this.#firstFrom(firstLonger, high, depth, 1);
      search(firstLonger, firstLiteral, depth + 1, at + 1);
      const code = text.charCodeAt(at);
      const firstEqual = this.#firstFrom(firstLiteral, high, depth, code);
      search(firstEqual, this.#firstFrom(firstEqual, high, depth, code + 1), depth + 1, at + 1);
    };
    for (let at = 0; at < text.length; at += 1) search(0, this.#sorted.length, 0, at);
    return found;
  }

  /** The first key of the range whose character at `depth` is at least `code`. Keys share long prefixes, so the ends come first. */
  #firstFrom(low: number, high: number, depth: number, code: number): number {
    if (low === high || this.#codeAt(low, depth) >= code) return low;
    if (this.#codeAt(high - 1, depth) < code) return high;
    return firstIndex(low, high, (index) => this.#codeAt(index, depth) >= code);
  }

  #codeAt(index: number, depth: number): number {
    const { key } = this.#sorted[index] as Entry;
    return depth < key.length ? key.charCodeAt(depth) : -1;
  }
}

function firstIndex(low: number, high: number, holds: (index: number) => boolean): number {
  if (low === high) return low;
  const middle = (low + high) >>> 1;
  return holds(middle) ? firstIndex(low, middle, holds) : firstIndex(middle + 1, high, holds);
}
