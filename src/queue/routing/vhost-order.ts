/** The order of every list of routing objects and connections: by virtual host, then by a key of the item. */
export function sortedByVhost<Item extends { readonly vhost: string }>(
  items: readonly Item[],
  vhost: string | undefined,
  keyOf: (item: Item) => string,
): Item[] {
  return items
    .filter((item) => vhost === undefined || item.vhost === vhost)
    .map((item) => ({ item, key: `${item.vhost}\0${keyOf(item)}` }))
    .sort((left, right) => Number(left.key > right.key) - Number(left.key < right.key))
    .map(({ item }) => item);
}
