/** What the page of a tiered topic shows in addition: the store, the upload's lag, and problems. */
import type { VNode } from 'preact';
import { Badge, Notice, Stat } from '../parts/basics.tsx';
import { amountText, FigureStat } from '../parts/figure.tsx';
import type { Column } from '../parts/table.tsx';
import type { Api } from '../state/api.ts';
import { figure, partOf } from '../state/figure.ts';
import { bytes, count, duration, visible } from '../state/format.ts';
import { link } from '../state/router.ts';

type Tier = Api<'TopicTier'>;
type Partition = Api<'Partitions'>['partitions'][number];

export function TierBadge({ tier }: { tier: Tier | null }): VNode | null {
  if (tier === null) return null;
  const [problem] = tier.problems;
  return problem === undefined ? <Badge>tiered</Badge> : <Badge tone="warn">tiered: {visible(problem)}</Badge>;
}

export function TierNotice({ tier }: { tier: Tier | null }): VNode | null {
  if (tier === null || tier.problems.length === 0) return null;
  return (
    <Notice tone="warn">
      Tiered storage reports {visible(tier.problems.join(', '))}. <a href={link(['doctor'])}>Doctor</a> has the details.
    </Notice>
  );
}

export function TierFigures({ tier }: { tier: Tier }): VNode {
  const lag = figure(tier, 'lag');
  const dueMs = lag.value?.ms ?? 0;
  const offsets = `${amountText({ of: partOf(lag, 'records') })} offsets`;
  return (
    <>
      <Stat label="Size in store" value={bytes(tier.storeBytes)} note="includes uploaded records on disk" />
      <FigureStat
        label="Upload lag"
        of={partOf(lag, 'bytes')}
        format={bytes}
        note={dueMs < 1000 ? offsets : `${offsets}, due for ${duration(dueMs)}`}
      />
    </>
  );
}

export const TIER_COLUMNS: readonly Column<Partition>[] = [
  { title: 'In store', kind: 'number', cell: ({ tier }) => bytes(tier?.storeBytes) },
  { title: 'Local start', kind: 'number', cell: ({ tier }) => count(tier?.localStart) },
  { title: 'Tiered end', kind: 'number', cell: ({ tier }) => count(tier?.tieredEnd) },
  { title: 'Upload lag', kind: 'number', cell: ({ tier }) => (tier?.lag ? bytes(tier.lag.bytes) : 'unknown') },
];
