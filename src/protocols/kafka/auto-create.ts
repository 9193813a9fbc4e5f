/** Creates the topics that clients ask for. Metadata does not say whether the client reads or writes, so no queue loses its name to it. */
import { millis } from '../../../raft/index.ts';
import type { CommandPort, NewTopic } from '../../cluster/controller/index.ts';
import {
  DEAD_LETTER_CONFIGS,
  deadLetterSources,
  QUEUE_MODE,
  topicReplicationFactor,
} from '../../cluster/metadata/index.ts';
import type { HeldNames, MetadataImage, Topic } from '../../cluster/metadata/index.ts';

const TIMEOUT = millis(5000);
const REFUSED_MAX = 10_000;

/** With `source`, it is the dead-letter queue that the first dead letter of that would create. */
function newTopic(name: string, source: Topic | undefined): NewTopic {
  const plain = { name, partitions: null, replicationFactor: null, assignments: null, configs: [], internal: false };
  if (source === undefined) return plain;
  const configs = Object.entries({ ...DEAD_LETTER_CONFIGS, [QUEUE_MODE]: 'queue' }).map(([key, value]) => ({
    key,
    value,
  }));
  return { ...plain, partitions: 1, replicationFactor: topicReplicationFactor(source), configs };
}

/**
 * Each name is in one command at a time. The function returns the names that the last command refused for lack of memory, unless a
 * topic was deleted or a node has changed since.
 */
export function autoCreate(
  commands: CommandPort,
  image: () => MetadataImage,
  held: HeldNames,
): (names: readonly string[]) => ReadonlySet<string> {
  const underWay = new Set<string>();
  const refused = new Set<string>();
  let refusedAt: { readonly topics: number; readonly brokers: MetadataImage['brokers'] } | null = null;
  return (names) => {
    const { topicsById, brokers } = image();
    if (refusedAt?.brokers !== brokers || topicsById.size < refusedAt.topics || refused.size > REFUSED_MAX)
      refused.clear();
    refusedAt = { topics: topicsById.size, brokers };
    const fresh = names.filter((name) => !underWay.has(name) && !held.has(image(), name));
    if (fresh.length === 0) return refused;
    for (const name of fresh) underWay.add(name);
    const sources = deadLetterSources(image());
    const topics = fresh.map((name) => newTopic(name, sources.get(name)));
    void commands.submit({ kind: 'create-topics', topics, validateOnly: false }, TIMEOUT).then((outcome) => {
      for (const [index, name] of fresh.entries()) {
        underWay.delete(name);
        const result = outcome.kind === 'answer' ? outcome.answer[index] : undefined;
        if (result?.kind === 'refused' && result.refusal.lacksMemory === true) refused.add(name);
        else refused.delete(name);
      }
    });
    return refused;
  };
}
