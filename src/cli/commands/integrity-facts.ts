/** The lines about damage, repairs and the scrub in `cluster status` and `partition describe`. */
import type { NamedRange } from '../../partition/index.ts';
import type { IntegrityView, PartitionView } from '../../protocols/http/index.ts';
import { counted } from '../output.ts';

const RANGES_SHOWN = 10;

type Fact = readonly [string, string];

export function offsetsText({ firstOffset, endOffset }: Pick<NamedRange, 'firstOffset' | 'endOffset'>): string {
  return `${firstOffset} to ${endOffset - 1}`;
}

export function damageFacts({
  node,
  integrity,
}: {
  readonly node: number;
  readonly integrity?: PartitionView['integrity'];
}): readonly Fact[] {
  if (integrity === undefined) return [];
  const { damaged, mismatches } = integrity;
  const place = (range: NamedRange): string => `${range.topic}-${range.partition}, offsets ${offsetsText(range)}`;
  const lines = [
    ...damaged.first.map((range): Fact => ['damaged', `node ${node}: ${place(range)}`]),
    ...mismatches.first.map((range): Fact => ['copies differ', `nodes ${node} and ${range.peer}: ${place(range)}`]),
  ].slice(0, RANGES_SHOWN);
  const more = damaged.count + mismatches.count - lines.length;
  return more === 0 ? lines : [...lines, ['', `node ${node}: ${more} more`]];
}

export function scrubFacts(
  brokers: readonly { readonly node: number; readonly integrity?: IntegrityView | undefined }[],
): readonly Fact[] {
  const known = brokers.flatMap(({ node, integrity }) => (integrity ? { node, ...integrity } : []));
  if (known.length === 0) return [];
  const ages = known.flatMap(({ scrubAgeMs }) => scrubAgeMs ?? []);
  const on = (state: string, nodes: typeof known): readonly string[] =>
    nodes.length === 0 ? [] : [`${state} on node ${nodes.map(({ node }) => node).join(', ')}`];
  const scrub = [
    ...(ages.length === 0 ? [] : [`${(Math.max(...ages) / 86_400_000).toFixed(1)} days ago`]),
    ...on(
      'running',
      known.filter(({ scrubbing }) => scrubbing),
    ),
    ...on(
      'off',
      known.filter(({ scrubAgeMs }) => scrubAgeMs === null),
    ),
  ];
  const repairs = known
    .filter(({ repairedRanges }) => repairedRanges > 0)
    .map(({ node, repairedRanges }): Fact => [
      'repaired',
      `node ${node}: ${counted(repairedRanges, 'range')} since it started`,
    ]);
  return [['oldest scrub', scrub.join('; ')], ...repairs];
}
