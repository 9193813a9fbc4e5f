/** The dimensions and operations that the command line names. */

export const WORDS = process.argv.slice(2);

/** Exits if a word is in none of the tables. */
export function checkWords(...tables: readonly object[]): void {
  const known = new Set(tables.flatMap((table) => Object.keys(table)));
  const unknown = WORDS.find((word) => !known.has(word));
  if (unknown === undefined) return;
  console.error(`${unknown} is not one of: ${[...known].join(', ')}`);
  process.exit(64);
}

/** The keys that are named, or all if none is. */
export function chosen(all: object): string[] {
  return Object.keys(all).filter((name) => WORDS.includes(name) || !WORDS.some((word) => word in all));
}
