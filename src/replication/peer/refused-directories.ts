/** Refuses a peer whose node id belongs to another data directory, and remembers such peers for the status. */
import type { NodeId } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { Refused } from './handshake.ts';
import type { PeerIdentity, RefusedPeer, Successor } from './peer-transport.ts';

/** A refused peer dials at least twice a second, unless the refusal is final. */
const SHOWN_MS = 10_000;
const FINAL_SHOWN_MS = 600_000;
const SHOWN_MAX = 64;

interface Sources {
  readonly clock: Clock;
  successorOf(peer: PeerIdentity, caller: PeerIdentity | null): Successor | null;
  /** The identity behind the connections of `node` to this one; null if it has none. */
  callerOf(node: NodeId): PeerIdentity | null;
}

export class RefusedDirectories {
  readonly #sources: Sources;
  readonly #shown = new Map<string, { readonly peer: RefusedPeer; readonly until: number }>();

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  refusalOf(peer: PeerIdentity, address: Endpoint): Refused | null {
    const { clock, successorOf, callerOf } = this.#sources;
    const { node, directory } = peer;
    const caller = callerOf(node);
    const successor = successorOf(peer, caller);
    this.#shown.delete(directory);
    if (successor === null || (!successor.isFinal && (caller === null || caller.directory !== successor.directory)))
      return null;
    const { isFinal } = successor;
    const until = clock.now() + (isFinal ? FINAL_SHOWN_MS : SHOWN_MS);
    this.#shown.set(directory, { peer: { node, directory, address, isFinal }, until });
    for (const oldest of this.#shown.keys()) if (this.#shown.size > SHOWN_MAX) this.#shown.delete(oldest);
    if (isFinal)
      return { refusal: 'replaced', detail: `directory ${directory} of node ${node} was replaced after a recovery` };
    return {
      refusal: 'node-in-use',
      detail: `node ${node} is already running with directory id ${successor.directory}; this one has ${directory}`,
    };
  }

  recent(): readonly RefusedPeer[] {
    const now = this.#sources.clock.now();
    return [...this.#shown.values()].flatMap(({ peer, until }) => (now < until ? peer : []));
  }
}
