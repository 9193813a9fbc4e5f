/**
 * Notices two processes with one node id. The one without the vote is refused. If neither votes, or both have copies of one directory,
 * they displace each other in turn, while a restart replaces an incarnation for good.
 */
import type { NodeId } from '../../raft/index.ts';
import type { Clock } from '../../storage/index.ts';

const MEMORY_MS = 30_000;
const CHANGES_KEPT = 64;
/** Delayed handshakes of a dead process can bring it back once for each of its two connections. */
const RETURNS_MIN = 4;

export class DuplicateIds {
  readonly #clock: Clock;
  readonly #refused: () => readonly { readonly node: NodeId }[];
  #changes: { readonly node: NodeId; readonly incarnation: string; readonly at: number }[] = [];

  constructor(clock: Clock, refused: () => readonly { readonly node: NodeId }[]) {
    this.#refused = refused;
    this.#clock = clock;
  }

  /** `incarnation` has displaced another one of `node`. */
  onChange(node: NodeId, incarnation: string): void {
    this.#changes = [...this.#changes.slice(1 - CHANGES_KEPT), { node, incarnation, at: this.#clock.now() }];
  }

  problems(): string[] {
    const recent = this.#changes.filter(({ at }) => this.#clock.now() - at < MEMORY_MS);
    const returning = recent.filter(
      ({ incarnation }) => recent.filter((other) => other.incarnation === incarnation).length >= RETURNS_MIN,
    );
    return [
      ...new Set(
        [...returning, ...this.#refused()].map(({ node }) => `duplicate node id: two processes run as node ${node}`),
      ),
    ];
  }
}
