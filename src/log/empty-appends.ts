/**
 * Holds a leader's empty appends for a few turns of the event loop, and drops those that a later append replaces.
 *
 * An empty append announces each commit. A caller that writes again as soon as its write has committed sends the same news with its
 * next batch, which halves the messages per write. Raft tolerates delayed and dropped messages, and the later append gets the reply.
 */
import type { GroupId, Message, NodeId } from '../../raft/index.ts';
import type { Clock } from '../../storage/index.ts';
import type { ReplicaTransport } from '../replication/replica/index.ts';

/** From a commit, through `apply` and the caller's next `submit`, to its batch. */
const HELD_TURNS = 4;

/** One per group. */
export class EmptyAppends implements ReplicaTransport {
  readonly #transport: ReplicaTransport;
  readonly #clock: Clock;
  readonly #held = new Map<NodeId, readonly [GroupId, Message]>();
  #isWaiting = false;

  constructor(transport: ReplicaTransport, clock: Clock) {
    this.#transport = transport;
    this.#clock = clock;
  }

  room(node: NodeId, flow: GroupId | number, isLight?: boolean): number {
    return this.#transport.room(node, flow, isLight);
  }

  sendLater(to: NodeId, send: () => void): void {
    this.#transport.sendLater(to, send);
  }

  send(to: NodeId, group: GroupId, message: Message, attachment?: readonly Uint8Array[]): boolean {
    if (message.kind === 'append') this.#held.delete(to);
    else this.#release(to);
    if (message.kind !== 'append' || message.batches.length > 0)
      return this.#transport.send(to, group, message, attachment);
    this.#held.set(to, [group, message]);
    if (!this.#isWaiting) this.#wait(HELD_TURNS);
    return true;
  }

  releaseAll(): void {
    for (const to of this.#held.keys()) this.#release(to);
  }

  #wait(turns: number): void {
    this.#isWaiting = turns > 0 && this.#held.size > 0;
    if (this.#isWaiting) this.#clock.defer(() => this.#wait(turns - 1));
    else this.releaseAll();
  }

  #release(to: NodeId): void {
    const held = this.#held.get(to);
    this.#held.delete(to);
    if (held !== undefined) this.#transport.send(to, ...held);
  }
}
