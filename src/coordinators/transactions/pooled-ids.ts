/**
 * The transactional ids under which a node commits queue transactions: `__queue_commit:NODE:INCARNATION:SLOT`. Each names one run of
 * the node's process, and serves one transaction at a time. Clients can list these ids but cannot use them.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';

const PREFIX = '__queue_commit:';

export const pooledId = (node: NodeId, incarnation: string, slot: number): string =>
  `${PREFIX}${node}:${incarnation}:${slot}`;

export const isPooledId = (transactionalId: string): boolean => transactionalId.startsWith(PREFIX);

/** Whether it is a pooled id whose node is fenced, gone or restarted. */
export function isAbandoned(image: MetadataImage, transactionalId: string): boolean {
  if (!isPooledId(transactionalId)) return false;
  const [, node, incarnation] = transactionalId.split(':');
  const broker = image.brokers.get(Number(node) as NodeId);
  return broker === undefined || broker.fenced || broker.incarnation !== incarnation;
}
