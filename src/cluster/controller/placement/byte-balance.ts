/**
 * Moves replicas by size: off disks that are nearly full, and towards each machine's share of the cluster's bytes.
 *
 * A machine's cost is the square of how far it lies outside 10% of its share. Every move here lowers the sum of the costs, and
 * no move that evens counts raises it, so balancing ends and the two never undo each other.
 */
import { isMovable, workerOn } from './draft.ts';
import type { Draft, Planned, Work } from './draft.ts';
import { FILL_MAX } from './file-system.ts';
import type { FileSystem } from './file-system.ts';
import { bestMachine, bestWorker, lowest } from './loads.ts';
import type { Deviation, Machine } from './loads.ts';
import type { Obstacle } from './plan.ts';

export const BALANCE_START = 0.2;
const BALANCE_STOP = 0.1;
const RELIEF_STOP = 0.8;

export function* relieveDisks(draft: Draft): Work {
  for (const machine of draft.receivers)
    for (const fileSystem of machine.fileSystems) yield* relieve(draft, machine, fileSystem);
}

/** A replica stays on its machine if another file system there has room. */
function* relieve(draft: Draft, from: Machine, full: FileSystem): Work {
  const fill = (): number => full.fill(-full.outgoingBytes);
  if (fill() <= FILL_MAX) return;
  const { deferrals } = draft;
  const largestFirst = [...draft.heldBy(from)]
    .filter((partition) => workerOn(partition, from)?.fileSystem === full)
    .sort((a, b) => b.info.bytes - a.info.bytes);
  yield largestFirst.length;
  for (const partition of largestFirst) {
    const { topic, bytes } = partition.info;
    if (fill() <= RELIEF_STOP || bytes === 0) break;
    const siblings = from.workers.filter((worker) => draft.hasSpareRoom(partition, [worker], true));
    if (siblings.length > 0 && isMovable(partition)) {
      const sibling = bestWorker(siblings, topic, false);
      draft.assign(
        partition,
        partition.target.map((worker) => (worker.machine === from ? sibling : worker)),
        'disks',
      );
    } else {
      const candidates = draft.receivers.filter((to) => draft.mayMove(partition, from, to, true));
      const kept = partition.target.map(({ machine }) => machine).filter((machine) => machine !== from);
      const to = bestMachine(candidates, kept, partition.info, bytes, draft.options.copiesPerMachineMax);
      if (to !== undefined) draft.move(partition, from, to, 'disks');
    }
    yield draft.machines.length;
  }
  if (fill() > FILL_MAX && draft.deferrals === deferrals)
    draft.obstacles.push({ goal: 'disks', reason: 'no-move', machine: from.id });
}

export class ByteBalance {
  readonly #draft: Draft;
  readonly #bytesPerWeight: number;
  /** The machines that have been more than 20% off their share. Each move involves one. */
  readonly #started: Set<Machine>;

  constructor(draft: Draft) {
    const { machines, options } = draft;
    const sum = (key: 'bytes' | 'weight'): number => machines.reduce((total, machine) => total + machine[key], 0);
    this.#draft = draft;
    this.#bytesPerWeight = sum('bytes') / sum('weight');
    this.#started = new Set(machines.filter(({ id }) => options.balancing?.includes(id) === true));
  }

  /** The machines that are still too far off their share to start balancing, or to stop it. */
  uneven(threshold: 'start' | 'stop'): readonly Machine[] {
    if (threshold === 'stop') return [...this.#started].filter((machine) => this.#excess(machine, BALANCE_STOP) > 0);
    return this.#draft.machines.filter((machine) => this.#excess(machine, BALANCE_START) > 0);
  }

  deviations(): readonly Deviation[] {
    return this.#draft.machines.map((machine) => ({
      share: this.#bytesPerWeight * machine.weight,
      surplus: this.#surplus(machine),
      isUneven: this.#excess(machine, BALANCE_START) > 0,
    }));
  }

  /** What stays unmet if nothing more moves. */
  obstacles(): readonly Obstacle[] {
    return this.uneven('start').map(({ id }) => ({ goal: 'balance', reason: 'no-move', machine: id }));
  }

  /** How much moving `bytes` lowers the sum of the costs. */
  gain(from: Machine, to: Machine, bytes: number): number {
    return this.#cost(from, 0) - this.#cost(from, -bytes) + (this.#cost(to, 0) - this.#cost(to, bytes));
  }

  /** False if no move helps, or the limits allow none. */
  *moveOne(): Work<boolean> {
    const draft = this.#draft;
    for (const machine of this.uneven('start')) this.#started.add(machine);
    const uneven = new Set(this.uneven('stop'));
    const emptiestFirst = draft.machines.toSorted((a, b) => a.bytes / a.weight - b.bytes / b.weight);
    const { deferrals } = draft;
    for (const to of emptiestFirst) {
      yield emptiestFirst.length;
      // While an emptier machine is busy, bytes that went to this one would have to move again.
      if (draft.deferrals > deferrals && this.#surplus(to) >= 0) break;
      for (const from of emptiestFirst.toReversed()) {
        if (!uneven.has(from) && !uneven.has(to)) continue;
        const partition = yield* this.#choose(from, to);
        if (partition === undefined) continue;
        if (draft.move(partition, from, to, 'balance')) return true;
        break;
      }
    }
    return false;
  }

  /** Prefers a replica whose move also spreads its topic, and then the largest that takes neither machine past its share. */
  *#choose(from: Machine, to: Machine): Work<Planned | undefined> {
    const draft = this.#draft;
    const weight = Math.min(from.weight, to.weight);
    const gap = (from.bytes / from.weight - to.bytes / to.weight) * weight;
    if (gap <= Math.max(BALANCE_STOP * this.#bytesPerWeight * weight, draft.options.negligibleBytes)) return undefined;
    const held = draft.heldBy(from);
    yield held.size;
    // All smaller replicas together would close less than a tenth of the gap.
    const bytesMin = gap / (10 * held.size);
    const ideal = Math.min(this.#surplus(from), -this.#surplus(to));
    const candidates = [...held].filter(
      (each) =>
        each.info.bytes >= bytesMin && this.gain(from, to, each.info.bytes) > 0 && draft.mayMove(each, from, to),
    );
    return lowest(candidates, ({ info: { topic, bytes } }) => [
      Number(bytes > ideal),
      Number(from.count('replicas', topic) <= to.count('replicas', topic)),
      bytes > ideal ? bytes : -bytes,
    ]);
  }

  #surplus(machine: Machine): number {
    return machine.bytes - this.#bytesPerWeight * machine.weight;
  }

  /** Whole bytes outside the tolerance. */
  #excess(machine: Machine, tolerance: number, change = 0): number {
    const share = this.#bytesPerWeight * machine.weight;
    const allowed = Math.max(tolerance * share, this.#draft.options.negligibleBytes);
    return Math.max(0, Math.floor(Math.abs(machine.bytes + change - share) - allowed));
  }

  /** A whole number, so that rounding cannot make both a move and its reverse look like gains. */
  #cost(machine: Machine, change: number): number {
    const excess = this.#excess(machine, BALANCE_STOP, change);
    return excess === 0 ? 0 : Math.ceil(excess ** 2 / (this.#bytesPerWeight * machine.weight));
  }
}
