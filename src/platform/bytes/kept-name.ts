/** Bounds a name that a client chose and that a node keeps, so that the fixed charge of a connection or member covers it. */

/** A long name is copied, because a slice would keep all of it in the heap. */
export function keptName(name: string, lengthMax = 255): string {
  return name.length <= lengthMax ? name : Buffer.from(name.slice(0, lengthMax)).toString();
}
