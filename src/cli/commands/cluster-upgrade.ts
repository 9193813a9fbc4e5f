/** `flotilla cluster upgrade`, and the version information in `flotilla cluster status`. */
import { ifGoneForGood } from '../../cluster/metadata/index.ts';
import { describeLevels, THIS_SOFTWARE } from '../../platform/feature-level/index.ts';
import type { Software } from '../../platform/feature-level/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';

interface VersionStatus {
  readonly featureLevel: number;
  readonly upgradeBlockers?: readonly string[];
  readonly brokers: readonly { readonly node: number; readonly software?: Software | null }[];
}

export interface UpgradeOptions {
  readonly level?: number;
  readonly dryRun?: boolean;
}

function softwareOf(status: VersionStatus, node: number): Software | null {
  return status.brokers.find((broker) => broker.node === node)?.software ?? null;
}

export function versionText(status: VersionStatus, node: number): string | null {
  const software = softwareOf(status, node);
  return software === null ? null : `${software.version} (${describeLevels(software)})`;
}

export function featureLevelText({ featureLevel, brokers, upgradeBlockers = [] }: VersionStatus): string {
  const common = Math.min(...brokers.map(({ software }) => software?.maxLevel ?? featureLevel));
  if (brokers.length === 0 || common <= featureLevel) return String(featureLevel);
  if (upgradeBlockers.length > 0)
    return `${featureLevel} (cannot be raised to ${common}, because ${upgradeBlockers.join('; and ')})`;
  return `${featureLevel} (all nodes support ${common}: run \`flotilla cluster upgrade\`)`;
}

export async function clusterUpgrade(context: CliContext, { level, dryRun = false }: UpgradeOptions): Promise<void> {
  const status: VersionStatus = await context.access.status();
  const from = status.featureLevel;
  const to =
    level ?? Math.max(THIS_SOFTWARE.maxLevel, ...status.brokers.map(({ software }) => software?.maxLevel ?? from));
  if (to !== from) {
    requireSupport(status, to);
    await context.access.admin.raiseFeatureLevel(to, dryRun);
  }
  const value = { from, to, dryRun };
  const change = `feature level ${dryRun ? 'can be raised' : 'raised'} from ${from} to ${to}`;
  await show(context, {
    value,
    items: [value],
    table: () => (to === from ? `feature level is already ${to}` : change),
  });
}

/** The controller checks this too, but its refusal names no next step. */
function requireSupport(status: VersionStatus, level: number): void {
  const outdated = status.brokers.flatMap(({ node }) => {
    const software = softwareOf(status, node);
    return software === null || software.maxLevel >= level
      ? []
      : `node ${node} supports only ${describeLevels(software)}`;
  });
  if (outdated.length === 0) return;
  const message = `cannot upgrade to feature level ${level}: ${outdated.join('; ')}`;
  throw new CliError(
    EXIT.data,
    message,
    `restart every node with a version that supports this level, then retry; ${ifGoneForGood([])}`,
  );
}
