/** A cluster that is too small for its `transaction.state.log.*` settings has no transaction coordinator. */
import { countMachines } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import type { NodeConfig } from '../config/index.ts';
import { TRANSACTIONS_TOPIC } from '../coordinators/transactions/index.ts';
import type { LogSink } from '../platform/ports/index.ts';

/** The result warns the first time that it returns true. Nodes that are down still count, so no fault makes it true. */
export function commitFallback({ topics }: NodeConfig, log: LogSink, image: () => MetadataImage): () => boolean {
  const needed = Math.max(topics.transactions.replicationFactor ?? 1, topics.transactions.minInsyncReplicas ?? 1);
  let hasWarned = false;
  return () => {
    if (image().topicsByName.has(TRANSACTIONS_TOPIC) || needed <= countMachines(image())) return false;
    if (!hasWarned)
      log.log('warn', 'AMQP and STOMP commits are not atomic: too few nodes for transaction.state.log.*', { needed });
    hasWarned = true;
    return true;
  };
}
