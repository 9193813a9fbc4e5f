/**
 * Tells a broken link from a peer that is dead, paused or overloaded: its data does not arrive although it keeps running.
 * Time is counted in ticks, so a stall of this process proves nothing.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { HealthReport } from '../../cluster/controller/index.ts';

/** Ticks in which the peer was alive and silent. By then, the links that were probed at the first tick have fallen silent too. */
const BROKEN_TICKS = 9;
/** Ticks in a row without a sign of life. */
const DEAD_TICKS = 8;

export class LinkWatch {
  readonly #ticks = new Map<NodeId, { readonly alive: number; readonly absent: number }>();

  tick(silent: readonly NodeId[], isAlive: (peer: NodeId) => boolean): Omit<HealthReport, 'disk'> {
    for (const peer of this.#ticks.keys()) if (!silent.includes(peer)) this.#ticks.delete(peer);
    for (const peer of silent) {
      const { alive, absent } = this.#ticks.get(peer) ?? { alive: 0, absent: DEAD_TICKS };
      if (isAlive(peer)) this.#ticks.set(peer, { alive: alive + 1, absent: 0 });
      else if (absent < DEAD_TICKS) this.#ticks.set(peer, { alive, absent: absent + 1 });
      else this.#ticks.delete(peer);
    }
    const broken = [...this.#ticks].filter(([, { alive }]) => alive >= BROKEN_TICKS).map(([peer]) => peer);
    return { silent: [...this.#ticks.keys()], broken };
  }
}
