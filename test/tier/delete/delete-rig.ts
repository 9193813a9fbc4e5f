/** Deletion and the scrub with an hour of one second. A notice still needs a real day, which `passDay` adds to the store's clock. */
import type { SimClusterOptions } from '../../../chaos/cluster/index.ts';
import { deleteRecords } from '../../../src/client/index.ts';
import { chunkKey, CLOCK_KEY, parseKey } from '../../../src/tier/format/index.ts';
import type { TierChunk } from '../../../src/tier/format/index.ts';
import { clientOf } from '../../rigs/restore-rig.ts';
import { TRIMMED } from '../../rigs/tier-rig.ts';
import type { TierRig } from '../../rigs/tier-rig.ts';

export const HOUR_MS = 3_600_000;
export const POLL_MS = 1000;
export const SCRUB_MS = 4000;

export const fast = (nodes: number): Partial<SimClusterOptions> => ({
  nodes,
  sizes: { tierPollMs: POLL_MS, tierScrubMs: SCRUB_MS },
});

export async function filled(rig: TierRig, count = 30, name = 't', configs: Record<string, string> = TRIMMED) {
  await rig.topic(configs, name);
  await rig.produce(count, name);
  await rig.untilUploaded(count, name);
  if (configs === TRIMMED) await rig.untilTrimmed(undefined, name);
  return rig.tier(name).tierId;
}

export const notices = ({ store }: TierRig): string[] => store.keys('notices/').filter((key) => key !== CLOCK_KEY);
export const ends = ({ store }: TierRig, tierId: string): number[] =>
  store.keys(tierId).map((key) => parseKey(key).end);
export const kinds = (rig: TierRig): string[] => [...new Set(rig.problems().map(({ kind }) => kind))];
export const rounds = ({ cluster }: TierRig, count = 3): Promise<void> => cluster.run(count * POLL_MS + 300);
export const controllerOf = ({ cluster }: TierRig) => cluster.node(cluster.controller()).node;

export function trim(rig: TierRig, offset: number): Promise<void> {
  return rig.cluster.wait(deleteRecords(clientOf(rig), [{ topic: 't', partition: 0, offset }]));
}

export async function passHours(rig: TierRig, hours: number, count = 3): Promise<void> {
  rig.store.skewMs += hours * HOUR_MS;
  await rounds(rig, count);
}

export const passDay = (rig: TierRig): Promise<void> => passHours(rig, 24);

export function chunkOf(rig: TierRig, offset: number): TierChunk & { readonly key: string } {
  const chunk = rig
    .indexes()
    .flatMap(({ chunks }) => chunks)
    .find(({ end }) => end > offset);
  return { ...chunk, key: chunkKey(rig.tier(), chunk) };
}
