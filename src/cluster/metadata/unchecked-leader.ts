/**
 * A node with many idle logs serves before it has checked their files (`Broker.hasUncheckedLogs`), so it may be elected with a damaged log.
 * A replica neither sends nor acknowledges appends before its check. Only an ISR of one can therefore contain an unchecked log.
 *
 * Such a node also wins no unclean election. A requested one, and `partition recover`, wait a limited time for its checks.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage, Partition } from './image.ts';

/** While this holds, no other copy may be deleted or lose its eligibility. */
export function isUncheckedIsr({ brokers }: MetadataImage, isr: readonly NodeId[]): boolean {
  return isr.length === 1 && isr.some((node) => brokers.get(node)?.hasUncheckedLogs === true);
}

/** The serving nodes that have unchecked logs. */
export function checkingNodes({ brokers }: MetadataImage): readonly NodeId[] {
  return [...brokers.values()].flatMap(({ node, fenced, hasUncheckedLogs }) =>
    hasUncheckedLogs && !fenced ? node : [],
  );
}

/** The ISR size that commits need. The ELR of an unchecked leader stays complete only if that leader commits nothing alone. */
export function commitIsrSize(image: MetadataImage, { isr, elr }: Partition, minInsyncReplicas: number): number {
  return Math.max(minInsyncReplicas, elr.length > 0 && isUncheckedIsr(image, isr) ? 2 : 1);
}

/** For spreading into records and messages, where the field is absent unless it is true. */
export function uncheckedFlag(from: { readonly hasUncheckedLogs?: boolean | null }): {
  readonly hasUncheckedLogs?: true;
} {
  return from.hasUncheckedLogs === true ? { hasUncheckedLogs: true } : {};
}
