/** Two tiered topics with a record each day. One keeps two weeks, and the other is deleted and created again every ten days. */
import { present } from '../../raft/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { parseKey, tierPrefix } from '../../src/tier/format/index.ts';
import { violated } from '../workload/index.ts';
import { LIFETIMES } from './expiries.ts';
import { DAY_MS } from './site.ts';
import type { Site } from './site.ts';

export const STORE_LOCATION = 's3://sim/tier';
const [ARCHIVE, SCRATCH] = ['archive', 'scratch'];
const RECREATE_DAYS = 10;
const BODY = 'x'.repeat(100);
const CONFIGS = {
  'remote.storage.enable': 'true',
  'retention.ms': String(LIFETIMES.tieredRecord.kept * DAY_MS),
  'local.retention.ms': String(DAY_MS),
  'segment.ms': String(2 * DAY_MS),
};

/** The days of uploads that both topics may have in the store. Each has a chunk and two copies of an index. */
export const STORED_DAYS = LIFETIMES.tieredObject.gone + RECREATE_DAYS + LIFETIMES.retiredTier.gone;

/** Resolves to the work of one day. */
export async function dailyArchive(site: Site): Promise<() => Promise<void>> {
  const { cluster, expiries } = site;
  const store = cluster.store();
  const client = site.connect(site.user('archivist'));
  const keysOf = (topic: string): (() => readonly string[]) => {
    const { id } = present(cluster.image()?.topicsByName.get(topic)?.tier, `the tier of ${topic}`);
    return () => store.keys(tierPrefix(id));
  };
  for (const topic of [ARCHIVE, SCRATCH]) await site.createTopic(topic, CONFIGS);
  let days = 0;
  return async () => {
    days += 1;
    const offset = present((await client.produce(ARCHIVE, BODY)).offset, 'the offset');
    const [what, keys] = [`the tiered record ${offset}`, keysOf(ARCHIVE)];
    const isLocal = ({ localStart }: Partition): boolean => localStart <= offset;
    expiries.expect(what, LIFETIMES.tieredRecord, () => site.hasOffset(ARCHIVE, offset));
    expiries.expect(`the local copy of ${what}`, LIFETIMES.localCopy, () => site.replicas(ARCHIVE).some(isLocal));
    const isStored = (): boolean => keys().some((key) => (parseKey(key)?.end ?? 0) <= offset + 1);
    expiries.expect(
      `the object of ${what}`,
      LIFETIMES.tieredObject,
      () => site.hasOffset(ARCHIVE, offset) || isStored(),
    );
    if (days % RECREATE_DAYS === 0) {
      const retired = keysOf(SCRATCH);
      if (retired().length === 0) violated('T6', `nothing of ${SCRATCH} was uploaded in ${RECREATE_DAYS} days`);
      await site.admin.deleteTopic(SCRATCH);
      await site.createTopic(SCRATCH, CONFIGS);
      expiries.expect(`the tier deleted on day ${days}`, LIFETIMES.retiredTier, () => retired().length > 0);
    } else await client.produce(SCRATCH, BODY);
  };
}
