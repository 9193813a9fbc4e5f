/** Fits a restored topic's tiering to the target cluster. The controller gives a tiered topic a new tier, in the target's store. */
import { COPY_DISABLE, REMOTE_STORAGE, TIER_CONFIGS, wantsTiering } from '../../cluster/metadata/index.ts';
import { BackupError } from '../backup-error.ts';
import type { TargetSetting } from './settings.ts';

type Configs = ReadonlyMap<string, string>;

/** A tiered topic may be far larger than the disks, so only the operator's `overrides` turn its tiering off. */
export function fitTiering(
  name: string,
  configs: Configs,
  overrides: Configs | undefined,
  settings: readonly TargetSetting[],
): Configs {
  if (overrides?.get(REMOTE_STORAGE) === 'false')
    return new Map([...configs].filter(([key]) => !TIER_CONFIGS.some((each) => each.key === key)));
  const hasStore = settings.some(({ key, value }) => key === 'remote.storage.location' && value !== '');
  if (hasStore || !wantsTiering({ configs })) return configs;
  throw new BackupError(
    'refused',
    `topic ${name} uses tiered storage, but the cluster has no store`,
    `set remote.storage.location on its nodes, or keep all records on their disks with --config ${REMOTE_STORAGE}=false`,
  );
}

export function* tieringWarnings(before: Configs, configs: Configs): Generator<string> {
  if (wantsTiering({ configs: before }) && !wantsTiering({ configs }))
    yield 'tiering is off, so every replica needs disk space for all of its records';
  if (wantsTiering({ configs }) && configs.get(COPY_DISABLE) === 'true')
    yield `${COPY_DISABLE} is true, so all records stay on the disks; upload them with --config ${COPY_DISABLE}=false`;
}
