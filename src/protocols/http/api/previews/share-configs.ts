/**
 * What new `share.*` configs do to a share group. Its start applies only to partitions without a position, and its other limits
 * lose nothing.
 */
import { GroupAdmin } from '../../../../client/index.ts';
import { queueMode, shareConfig } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import { sum } from './contents.ts';
import { counted } from './effects.ts';
import type { Effects } from './effects.ts';

type Config = ReturnType<typeof shareConfig>;

interface Rule {
  readonly applies: (before: Config, after: Config) => boolean;
  /** Queues and subscriptions have their own limits. */
  readonly isForPlainTopics: boolean;
  readonly kind: 'fails' | 'warning';
  readonly text: (records: string, after: Config) => string;
}

const RULES: readonly Rule[] = [
  {
    applies: (before, after) => after.deliveryLimit < before.deliveryLimit,
    isForPlainTopics: true,
    kind: 'fails',
    text: (records, { deliveryLimit }) =>
      `skips any of ${records} that fails after ${deliveryLimit} or more deliveries`,
  },
  {
    applies: (before, after) => after.lockMs < before.lockMs,
    isForPlainTopics: false,
    kind: 'warning',
    text: (records, { lockMs }) =>
      `fails a delivery of any of ${records} that is not settled or renewed within ${lockMs} ms`,
  },
  {
    applies: (before, after) => before.renewEnabled && !after.renewEnabled,
    isForPlainTopics: false,
    kind: 'warning',
    text: (records) => `refuses to renew locks, which fails a delivery of any of ${records} that outlasts its lock`,
  },
  {
    applies: (before, after) => after.readCommitted && !before.readCommitted,
    isForPlainTopics: true,
    kind: 'warning',
    text: (records) => `skips those of ${records} whose transaction was aborted, and waits for open transactions`,
  },
];

export async function shareEffects(effects: Effects, group: string, changed: MetadataImage): Promise<void> {
  const [before, after] = [shareConfig(effects.call.node.image(), group), shareConfig(changed, group)];
  const rules = RULES.filter(({ applies }) => applies(before, after));
  if (rules.length === 0) return;
  await effects.part(`the records of share group ${group}`, null, async () => {
    const offsets = await new GroupAdmin(effects.call.kafka()).shareOffsets(group);
    for (const [name, partitions] of Map.groupBy(offsets, ({ topic }) => topic)) {
      const topic = changed.topicsByName.get(name);
      const count = partitions.some(({ lag }) => lag === null) ? null : sum(partitions.map(({ lag }) => lag ?? 0));
      if (topic === undefined || count === 0) continue;
      const records = `the ${count === null ? 'unfinished records' : counted(count, 'unfinished record')} of ${effects.label(name)}`;
      for (const { kind, text, isForPlainTopics } of rules)
        if (!isForPlainTopics || queueMode(topic) === null) effects.indirect(kind, name, count, text(records, after));
    }
  });
}
