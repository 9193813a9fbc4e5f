/**
 * One connection's publishes that wait, unrouted, until the node's table is current. They then resume as the connection would have sent
 * them: in order, within its work budget, and only while the publish buffer has room.
 */
import type { WorkBudget } from '../../../../storage/index.ts';
import type { TableLease } from '../table/table-lease.ts';

/** With this many left to resume, the sender pauses. It could otherwise add them faster than they resume, without end. */
const PAUSE_COUNT = 256;

/** @param isCurrent false if the table did not become current in time */
export type Resume = (isCurrent: boolean) => void;

export interface WaitingPorts {
  readonly lease: TableLease;
  readonly budget: WorkBudget;
  /** Null while the publish buffer has room. */
  readonly room: () => Promise<void> | null;
  /** Called when none is left. Nothing may be added after that. */
  readonly onEmpty: () => void;
}

export class WaitingPublishes {
  readonly #ports: WaitingPorts;
  #added: Resume[];
  /** Older than `#added`, and in reverse order. */
  #due: Resume[] = [];
  readonly #emptied: Promise<void>;

  constructor(ports: WaitingPorts, first: Resume) {
    this.#ports = ports;
    this.#added = [first];
    this.#emptied = this.#resumeAll();
  }

  add(resume: Resume): void {
    this.#added.push(resume);
  }

  /** Null while the sender may add more. */
  backpressure(): Promise<void> | null {
    return this.#count >= PAUSE_COUNT && this.#ports.lease.isCurrent() ? this.#emptied : null;
  }

  get #count(): number {
    return this.#due.length + this.#added.length;
  }

  async #resumeAll(): Promise<void> {
    const { lease, budget, room, onEmpty } = this.#ports;
    let isCurrent = await lease.whenCurrent();
    while (isCurrent && this.#count > 0) {
      if (!lease.isCurrent()) isCurrent = await lease.whenCurrent();
      else if (room() !== null) await room();
      else if (budget.exhausted()) await budget.nextSlice();
      else this.#next()?.(true);
    }
    while (this.#count > 0) this.#next()?.(false);
    onEmpty();
  }

  #next(): Resume | undefined {
    if (this.#due.length === 0) [this.#due, this.#added] = [this.#added.reverse(), []];
    return this.#due.pop();
  }
}
