/** Kafka's feature versioning (KIP-584): the features that ApiVersions lists, and the UpdateFeatures handler. */
import { millis } from '../../../../raft/index.ts';
import { noAnswer } from '../../../cluster/controller/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { ErrorName, UpdateFeaturesRequest } from '../../../kafka-wire/index.ts';
import { FEATURE_NAME, THIS_SOFTWARE } from '../../../platform/feature-level/index.ts';
import type { LevelRange } from '../../../platform/feature-level/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import type { BrokerView } from './broker-view.ts';
import { resultCode } from './topic-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

export interface Feature extends LevelRange {
  readonly name: string;
  readonly level: number;
}

/** Kafka features that are always enabled. */
const FIXED_FEATURES: readonly Feature[] = [
  { name: 'group.version', minLevel: 0, maxLevel: 1, level: 1 },
  // New clients let leaders add partitions to their transactions, and take a new epoch with each (KIP-890).
  { name: 'transaction.version', minLevel: 0, maxLevel: 2, level: 2 },
  { name: 'share.version', minLevel: 0, maxLevel: 1, level: 1 },
];

/** Upgrade, safe downgrade, unsafe downgrade. */
const UPGRADE_TYPES: readonly number[] = [1, 2, 3];

export function featuresAt(level: number): readonly Feature[] {
  const { minLevel, maxLevel } = THIS_SOFTWARE;
  return [{ name: FEATURE_NAME, minLevel, maxLevel, level }, ...FIXED_FEATURES];
}

export interface UpdateFeaturesOptions extends Pick<TopicAdminOptions, 'commands' | 'untilApplied'> {
  readonly broker: Pick<BrokerView, 'image'>;
}

type Result = ReturnType<typeof resultCode>;

const SUCCESS: Result = { errorCode: 0, errorMessage: null };

/** A request succeeds or fails as a whole. */
export function updateFeaturesHandler(options: UpdateFeaturesOptions): ApiHandler {
  return apiHandler(API_TABLE.updateFeatures, async (request, { version }) => {
    const result = invalidUpdate(request, options.broker.image().featureLevel) ?? (await raiseLevel(options, request));
    const listsFeatures = version < 2 && result.errorCode === 0;
    const results = listsFeatures ? request.featureUpdates.map(({ feature }) => ({ feature, ...SUCCESS })) : [];
    return respond({ ...result, results });
  });
}

function invalidUpdate({ featureUpdates }: UpdateFeaturesRequest, featureLevel: number): Result | null {
  if (new Set(featureUpdates.map(({ feature }) => feature)).size < featureUpdates.length)
    return failure('INVALID_REQUEST', 'the request names a feature twice');
  for (const { feature, maxVersionLevel, upgradeType } of featureUpdates) {
    if (!UPGRADE_TYPES.includes(upgradeType)) return failure('INVALID_REQUEST', `unknown upgrade type ${upgradeType}`);
    const isUnchanged = featuresAt(featureLevel).some(
      ({ name, level }) => name === feature && level === maxVersionLevel,
    );
    if (feature !== FEATURE_NAME && !isUnchanged)
      return failure('INVALID_UPDATE_VERSION', `only the feature ${FEATURE_NAME} can be changed`);
  }
  return null;
}

async function raiseLevel(options: UpdateFeaturesOptions, request: UpdateFeaturesRequest): Promise<Result> {
  const { featureUpdates, validateOnly, timeoutMs } = request;
  const level = featureUpdates.find(({ feature }) => feature === FEATURE_NAME)?.maxVersionLevel;
  if (level === undefined) return SUCCESS;
  const timeout = millis(Math.max(0, timeoutMs));
  const outcome = await options.commands.submit({ kind: 'raise-feature-level', level, validateOnly }, timeout);
  if (outcome.kind !== 'answer') {
    const { code, message } = noAnswer(outcome);
    return { errorCode: code, errorMessage: message };
  }
  if (outcome.answer.kind === 'done' && !validateOnly)
    await options.untilApplied((image) => image.featureLevel >= level, timeout);
  return resultCode(outcome.answer);
}

function failure(name: ErrorName, errorMessage: string): Result {
  return { errorCode: errorCode(name), errorMessage };
}
