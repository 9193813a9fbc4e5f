/** The checks of `doctor` that concern the cluster as a whole: health, feature level and clocks. */
import type { Assessment } from '../cluster/health/index.ts';
import { IF_MAJORITY_IS_LOST, ifGoneForGood } from '../cluster/metadata/index.ts';
import type { Software } from '../platform/feature-level/index.ts';
import { SKEW_ERROR_MS, SKEW_WARNING_MS } from '../platform/clock-skew/index.ts';
import { counted } from './finding.ts';
import type { Finding } from './finding.ts';

interface Versions {
  readonly featureLevel: number;
  readonly upgradeBlockers?: readonly string[];
  readonly brokers: readonly { readonly node: number; readonly software: Software | null }[];
}

/** A node's clock minus ours lies between `low` and `high`. The width is the round trip. */
export interface ClockOffset {
  readonly node: number;
  readonly low: number;
  readonly high: number;
}

const SEVERITIES = ['ok', 'warning', 'error'] as const;

export function finding(
  check: string,
  severity: Finding['severity'],
  message: string,
  fix: string | null = null,
): Finding {
  return { check, severity, node: null, message, fix: severity === 'ok' ? null : fix };
}

/** Reports only skew that network delay cannot explain. */
export function checkClocks(offsets: readonly ClockOffset[]): readonly Finding[] {
  const [ahead] = offsets.toSorted((left, right) => right.low - left.low);
  const [behind] = offsets.toSorted((left, right) => left.high - right.high);
  if (ahead === undefined || behind === undefined) return [];
  const skew = Math.round(ahead.low - behind.high);
  if (skew < SKEW_WARNING_MS) {
    const bound = Math.max(...offsets.map(({ high }) => high)) - Math.min(...offsets.map(({ low }) => low));
    return [finding('clock-skew', 'ok', `at most ${Math.ceil(bound)} ms among ${counted(offsets.length, 'node')}`)];
  }
  const message = `node ${ahead.node} is at least ${skew} ms ahead of node ${behind.node}`;
  return [
    finding(
      'clock-skew',
      skew < SKEW_ERROR_MS ? 'warning' : 'error',
      message,
      'run chrony or another NTP client on every node',
    ),
  ];
}

interface HealthStatus extends Pick<Assessment, 'verdict' | 'reasons'> {
  readonly controller: number | null;
  readonly brokers: readonly { readonly fenced: boolean }[];
}

export function checkHealth(status: HealthStatus): Finding {
  const { verdict, reasons } = status;
  const severity = ({ healthy: 'ok', degraded: 'warning', unavailable: 'error' } as const)[verdict];
  return finding('health', severity, [verdict, ...reasons].join('; '), healthFix(status));
}

function healthFix({ controller, brokers }: HealthStatus): string {
  if (controller === null) return `start or reconnect the missing nodes; ${IF_MAJORITY_IS_LOST}`;
  const details = 'see `flotilla cluster status` and `flotilla explain partition`; if a partition stays leaderless';
  const manual = 'see "Who may lead" in docs/operate/durability.md';
  return brokers.some(({ fenced }) => fenced)
    ? `start the missing nodes; ${ifGoneForGood([])}; ${details}, ${manual}`
    : `${details}, check that no node has started without its volume, and ${manual}`;
}

export function checkFeatureLevel({ featureLevel, brokers, upgradeBlockers = [] }: Versions): Finding {
  const newest = Math.max(featureLevel, ...brokers.map(({ software }) => software?.maxLevel ?? 0));
  if (newest === featureLevel) return finding('feature-level', 'ok', `level ${featureLevel}; no upgrade is pending`);
  const outdated = brokers.filter(({ software }) => (software?.maxLevel ?? 0) < newest).map(({ node }) => node);
  const first =
    outdated.length === 0
      ? 'once you no longer need to downgrade,'
      : `start node ${outdated.join(', ')} with the new release, then`;
  return finding(
    'feature-level',
    'warning',
    `the upgrade from level ${featureLevel} to ${newest} is ${upgradeBlockers.length > 0 ? 'blocked' : 'pending'}`,
    [...upgradeBlockers, `${first} run \`flotilla cluster upgrade\``].join('; '),
  );
}

/** The most severe come last. */
export function bySeverity(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted(
    (left, right) =>
      SEVERITIES.indexOf(left.severity) - SEVERITIES.indexOf(right.severity) ||
      Number(left.check > right.check) - Number(left.check < right.check) ||
      (left.node ?? 0) - (right.node ?? 0),
  );
}
