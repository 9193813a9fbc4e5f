/** The rare states that a seed of the `reuse` profile reports. */
export const REUSE_MARKERS = {
  'empty-node-called': 'an empty node could be reached only by the other cluster',
  'old-directory-returned': 'a replaced directory ran beside its successor in an otherwise undisturbed cluster',
  'id-repeated': 'a recreated topic or queue delivered a message id again',
} as const;

export type Reach = (marker: keyof typeof REUSE_MARKERS) => void;
