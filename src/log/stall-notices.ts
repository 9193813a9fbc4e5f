/**
 * Keeps a snapshot that blocks the event loop from causing an election.
 *
 * Some steps cannot be split: V8 lists all keys of an object at once, and a hook may copy the whole state. So a node announces its
 * snapshots, and the notice stands in for its heartbeats and replies in all logs of the directory. A process that exits is still
 * noticed at once.
 */
import { millis } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Timer } from '../platform/ports/index.ts';
import type { Host } from './contract.ts';
import { STALL } from './protocol.ts';

const RENEWAL = millis(500);
const STALL_MIN_MS = 10_000;
const STALL_MAX_MS = 60_000;

export class StallNotices {
  readonly #host: Host;
  readonly #until = new Map<NodeId, number>();
  #running = 0;
  /** Three times the longest stall so far, within the limits. */
  #expectedMs = STALL_MIN_MS;
  #announcedAt = 0;
  #timer: Timer | null = null;

  constructor(host: Host) {
    this.#host = host;
    host.rpc.serve(STALL, (ms, { node }) => {
      this.#note(node, Math.min(ms, STALL_MAX_MS));
      return null;
    });
  }

  covers(node: NodeId): boolean {
    return this.#host.ports.clock.now() < (this.#until.get(node) ?? -Infinity);
  }

  async during<T>(work: () => Promise<T>): Promise<T> {
    if (++this.#running === 1) this.#announce();
    try {
      return await work();
    } finally {
      if (--this.#running === 0) this.#renew();
    }
  }

  #renew(): void {
    const stalledMs = Math.round(this.#host.ports.clock.now() - this.#announcedAt);
    this.#expectedMs = Math.min(Math.max(this.#expectedMs, 3 * stalledMs), STALL_MAX_MS);
    this.#announce();
  }

  #announce(): void {
    const { ports, self, groups, transport, rpc } = this.#host;
    const ms = this.#running > 0 ? this.#expectedMs : 0;
    this.#announcedAt = ports.clock.now();
    this.#timer?.cancel();
    this.#timer = ms > 0 ? ports.clock.setTimer(RENEWAL, () => this.#renew()) : null;
    const peers = new Set([...groups.values()].flatMap((group) => group.peers().map(({ node }) => node)));
    // Written before this returns, because the turn may not end soon. A peer that misses it only keeps its usual timeouts.
    transport.together(() => peers.forEach((node) => void rpc.call(node, STALL, ms)));
    this.#note(self.node, ms);
  }

  #note(node: NodeId, ms: number): void {
    const until = millis(this.#host.ports.clock.now() + ms);
    this.#until.set(node, until);
    for (const { replica, stopped } of this.#host.groups.values())
      if (stopped === null) replica.input({ kind: 'expect-stall', node, until });
  }
}
