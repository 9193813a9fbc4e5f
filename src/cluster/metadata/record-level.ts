/** The feature level that each kind of metadata record needs. An older node exits on a kind that it does not know. */
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { isAutopilotRecord } from './autopilot.ts';
import type { MetadataRecord } from './record.ts';
import { isLevel3Kind } from './routing/index.ts';
import { isLevel4Change } from './schemas/state.ts';

/** The kinds that the first release reads. Never add to this list. */
const BASE_KINDS: ReadonlySet<MetadataRecord['kind']> = new Set([
  'cluster-created',
  'broker-registered',
  'broker-fenced',
  'broker-unfenced',
  'broker-leaving',
  'broker-unregistered',
  'topic-created',
  'topic-removed',
  'partition-created',
  'partition-changed',
  'quorum-leader-reported',
  'config-set',
  'config-removed',
  'producer-ids-allocated',
  'no-op',
]);

/** Whether the controller may append `record` while the cluster is at `level`. */
export function isAllowedAtLevel(record: MetadataRecord, level: number): boolean {
  const { kind } = record;
  if (kind === 'rescue-set') return level >= FeatureLevel.V8;
  if (kind === 'partition-changed' && record.lossy?.some((each) => each.matchedTerm !== undefined) === true)
    return level >= FeatureLevel.V7;
  if (kind === 'broker-settings-set' || (kind === 'broker-registered' && record.settings !== undefined))
    return level >= FeatureLevel.V7;
  if (kind === 'mirror-set' && record.header?.settings.knownBrokers !== undefined) return level >= FeatureLevel.V7;
  if (isAutopilotRecord(record)) return level >= FeatureLevel.V6;
  if (kind === 'partition-changed' && record.reassignment?.goal !== undefined) return level >= FeatureLevel.V6;
  if (kind === 'partition-changed' && record.lossy?.some((each) => each.wasEligible) === true)
    return level >= FeatureLevel.V6;
  if (kind === 'broker-demoted' && record.demotion?.reason === 'node-pausing') return level >= FeatureLevel.V5;
  if (kind === 'broker-demoted' || kind === 'overrides-set' || 'hasUncheckedLogs' in record)
    return level >= FeatureLevel.V4;
  if (kind === 'subscription-set' || kind === 'account-set' || kind === 'permission-set')
    return level >= FeatureLevel.V3;
  if ('startsQuorum' in record || 'nextIdBase' in record) return level >= FeatureLevel.V5;
  if (kind === 'import-finished' || 'importing' in record) return level >= FeatureLevel.V3;
  if (kind === 'gaps-set' || kind === 'id-base-raised' || kind === 'cluster-event') return level >= FeatureLevel.V5;
  if (kind === 'backups-set' || 'machine' in record) return level >= FeatureLevel.V3;
  if (kind === 'mirror-set' || kind === 'mirror-topic-set') return level >= FeatureLevel.V3;
  if (kind === 'schema-changed') return level >= (isLevel4Change(record.change) ? FeatureLevel.V4 : FeatureLevel.V3);
  if (kind === 'routing-changed' && 'exchange' in record.change && record.change.exchange.instance !== undefined)
    return level >= FeatureLevel.V4;
  if (kind === 'routing-changed' && 'instance' in record.change) return level >= FeatureLevel.V4;
  if (kind === 'routing-changed' && isLevel3Kind(record.change)) return level >= FeatureLevel.V3;
  if ('reassignment' in record) return level >= FeatureLevel.V2;
  return level >= FeatureLevel.V2 || kind === 'feature-level-set' || BASE_KINDS.has(kind);
}
