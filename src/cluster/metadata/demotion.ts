/** Why the controller keeps work away from a node that is alive. Feature level 4. See docs/internals/failure-detection.md. */
import { nodeId } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';

export interface Demotion {
  readonly reason: 'link-broken' | 'disk-slow';
  /** The other ends of its broken links. */
  readonly peers: readonly NodeId[];
}

interface DemotionMessage {
  readonly diskSlow?: boolean | null;
  readonly peers?: number[] | null;
}

export function writeDemotion(demotion: Demotion | undefined): DemotionMessage | null {
  return demotion === undefined ? null : { diskSlow: demotion.reason === 'disk-slow', peers: [...demotion.peers] };
}

export function readDemotion(message: DemotionMessage | null | undefined): { readonly demotion?: Demotion } {
  if (message == null) return {};
  const peers = (message.peers ?? []).map((peer) => nodeId(peer));
  return { demotion: { reason: message.diskSlow === true ? 'disk-slow' : 'link-broken', peers } };
}

export function describeDemotion(node: NodeId, { reason, peers }: Demotion): string {
  if (reason === 'disk-slow') return `node ${node} is demoted: its disk is much slower than the others`;
  const links = peers.length === 1 ? `link to node ${peers[0]} carries` : `links to nodes ${peers.join(', ')} carry`;
  return `node ${node} is demoted: its ${links} no data`;
}
