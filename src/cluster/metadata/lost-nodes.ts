/** The way out that an error adds wherever it asks for a node to be started, because that node may never start again. */

/** Without a majority of the voters. */
export const IF_MAJORITY_IS_LOST =
  'if a majority of the voters is gone for good or no longer starts, stop the rest and run `flotilla cluster rescue DIR...` on all remaining data directories';

/** With a majority of the voters. */
export function ifGoneForGood(nodes: readonly number[]): string {
  const [subject, id] = nodes.length === 1 ? ['it', nodes[0]] : ['one', 'ID'];
  return (
    `if ${subject} is gone for good, start an empty node with its id and the join setting, ` +
    `or run \`flotilla node decommission ${id}\``
  );
}

export const IF_RESCUED_SEPARATELY: string =
  'if nodes were rescued or recovered separately, the cluster is split: stop all nodes, start those of one rescue, ' +
  'move the data directories of the others away, and start them empty with the join setting';
