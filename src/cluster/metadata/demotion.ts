/** Why the controller keeps work away from a node that is alive. See docs/internals/failure-detection.md. */
import { nodeId } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';

export interface Demotion {
  readonly reason: 'link-broken' | 'disk-slow' | 'node-pausing';
  /** The other ends of its broken links. */
  readonly peers: readonly NodeId[];
}

interface DemotionMessage {
  readonly diskSlow?: boolean | null;
  readonly pausing?: boolean | null;
  readonly peers?: number[] | null;
}

export function writeDemotion(demotion: Demotion | undefined): DemotionMessage | null {
  if (demotion === undefined) return null;
  const { reason, peers } = demotion;
  return { diskSlow: reason === 'disk-slow', peers: [...peers], ...(reason === 'node-pausing' && { pausing: true }) };
}

export function readDemotion(message: DemotionMessage | null | undefined): { readonly demotion?: Demotion } {
  if (message == null) return {};
  const peers = (message.peers ?? []).map((peer) => nodeId(peer));
  if (message.pausing === true) return { demotion: { reason: 'node-pausing', peers } };
  return { demotion: { reason: message.diskSlow === true ? 'disk-slow' : 'link-broken', peers } };
}

export function describeDemotion(node: NodeId, { reason, peers }: Demotion): string {
  if (reason === 'disk-slow') return `node ${node} is demoted: its disk is much slower than the others`;
  if (reason === 'node-pausing') return `node ${node} is demoted: its process keeps pausing`;
  const links = peers.length === 1 ? `link to node ${peers[0]} carries` : `links to nodes ${peers.join(', ')} carry`;
  return `node ${node} is demoted: its ${links} no data`;
}
