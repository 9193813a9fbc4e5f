/**
 * Which callers a node accepts while it has joined no cluster. Its address may have belonged to a node of another cluster, whose peers
 * still dial it. The first one that it accepted would make it a member for good.
 */
import type { NodeId } from '../../../raft/index.ts';
import { formatAddress } from '../../platform/ports/index.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { Hello } from './frame-item.ts';
import type { Refused } from './handshake.ts';
import { sameEndpoint } from './peer-address.ts';
import type { PeerIdentity } from './peer-transport.ts';

export class Introductions {
  readonly #reached = new Map<NodeId, PeerIdentity>();

  /** `peer` has responded at an address that this node dialled, if only with a refusal. */
  onReached(peer: PeerIdentity): void {
    this.#reached.set(peer.node, peer);
  }

  /** `expected` is where this node would dial the caller. */
  refusalOf(hello: Hello, advertised: Endpoint, expected: Endpoint | undefined): Refused | null {
    const { sender, endpoint, registered } = hello;
    if (sameEndpoint(endpoint, expected) || sameEndpoint(registered?.peer, advertised)) return null;
    for (const { incarnation, clusterId } of this.#reached.values())
      if (incarnation === sender.incarnation || (clusterId !== null && clusterId === sender.clusterId)) return null;
    const own = `node ${hello.addressed} at ${formatAddress(advertised)}`;
    return {
      refusal: 'unknown-caller',
      detail: `${own} has joined no cluster yet, and its own settings have not led it to the caller's; if it belongs there, set join`,
    };
  }
}
