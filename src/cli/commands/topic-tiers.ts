/** The two tiers of a topic in `flotilla topic describe` and `partition describe`. */
import type { PartitionView, TierView, UploadLag } from '../../protocols/http/index.ts';
import { bytesText, counted, table } from '../output.ts';
import type { Cell } from '../output.ts';

interface TieredPartition {
  readonly partition: number;
  readonly logStart: number | null;
  /** Null if its leader did not respond. */
  readonly tier: TierView | null;
}

/** A figure is null unless every leader reported its part. */
export interface TierTotals {
  readonly storeBytes: number | null;
  readonly lag: UploadLag | null;
  readonly problems: readonly string[];
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export function tierTotals(partitions: readonly TieredPartition[]): TierTotals {
  const tiers = partitions.flatMap(({ tier }) => tier ?? []);
  const lags = tiers.flatMap(({ upload }) => upload?.lag ?? []);
  const lag = {
    records: sum(lags.map(({ records }) => records)),
    bytes: sum(lags.map(({ bytes }) => bytes)),
    ms: lags.reduce((most, { ms }) => Math.max(most, ms), 0),
  };
  return {
    storeBytes: tiers.length < partitions.length ? null : sum(tiers.map(({ storeBytes }) => storeBytes)),
    lag: lags.length < partitions.length ? null : lag,
    problems: [...new Set(tiers.flatMap(({ problems }) => problems))],
  };
}

function lagText(lag: UploadLag | null): string {
  if (lag === null) return 'unknown';
  const due = lag.ms < 1000 ? '' : `, due for ${Math.floor(lag.ms / 1000)} s`;
  return lag.records === 0 ? 'none' : `${counted(lag.records, 'offset')}, ${bytesText(lag.bytes)}${due}`;
}

export function tierFacts(localBytes: number | null, totals: TierTotals): readonly (readonly [string, Cell])[] {
  const { storeBytes, lag, problems } = totals;
  const size = (bytes: number | null): string => (bytes === null ? 'unknown' : bytesText(bytes));
  return [
    ['size on disk', size(localBytes)],
    ['size in store', size(storeBytes)],
    ['upload lag', lagText(lag)],
    ...(problems.length === 0 ? [] : [['tier problems', `${problems.join(', ')}; run \`flotilla doctor\``] as const]),
  ];
}

export function storeFacts(tier: PartitionView['tier']): readonly (readonly [string, Cell])[] {
  if (tier === undefined) return [];
  return [['log in store', `${tier.logStart} to ${tier.tieredEnd}, ${bytesText(tier.storeBytes)}`]];
}

const HEADERS = ['partition', 'log start', 'local start', 'tiered end', 'verified end', 'in store', 'upload lag'];

export function tierTable(partitions: readonly TieredPartition[]): string {
  const rows = partitions.map(({ partition, logStart, tier }) => [
    partition,
    logStart,
    tier?.localStart ?? null,
    tier?.tieredEnd ?? null,
    tier?.upload?.verifiedEnd ?? null,
    bytesText(tier?.storeBytes ?? null),
    lagText(tier?.upload?.lag ?? null),
  ]);
  return table(HEADERS, rows, { drop: ['verified end', 'in store'] });
}
