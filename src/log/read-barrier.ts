/**
 * Linearizable reads from any node (Raft thesis 6.4): get a read index from the leader, then wait until it is committed here.
 * One round is under way at a time, and the calls that come meanwhile share the next.
 */
import { millis } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Group } from './contract.ts';
import type { LogError } from './errors.ts';
import { PendingCalls } from './pending-calls.ts';
import type { Call } from './pending-calls.ts';
import { READ_INDEX } from './protocol.ts';

const RETRY = millis(20);

interface Barrier extends Call {
  index: number | null;
}

export class ReadBarrier {
  readonly #group: Group;
  readonly #calls: PendingCalls<Barrier>;
  /** As the leader: the reads that the core has yet to confirm. */
  readonly #confirmations = new Map<number, (index: number | null) => void>();
  #lastId = 0;
  /** Identifies the round that is under way. */
  #round: object | null = null;
  #committed = 0;
  /** The least index that a call waits for. */
  #awaited = Number.POSITIVE_INFINITY;

  constructor(group: Group) {
    this.#group = group;
    const timeout = { ms: group.settings.timeoutMs, diagnosis: () => group.diagnosis() };
    this.#calls = new PendingCalls({ clock: group.host.ports.clock, timeout });
  }

  get pending(): number {
    return this.#calls.size;
  }

  wait(signal: AbortSignal | undefined): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#calls.add({ resolve, reject, signal, deadline: 0, index: null });
      this.#schedule();
    });
  }

  /** Null: this replica does not lead. */
  readIndex(): Promise<number | null> {
    const id = (this.#lastId += 1);
    return new Promise((resolve) => {
      this.#confirmations.set(id, resolve);
      this.#group.replica.input({ kind: 'read', id });
    });
  }

  onConfirmed(id: number, index: number | null): void {
    this.#confirmations.get(id)?.(index);
    this.#confirmations.delete(id);
  }

  /** The former leader may never answer, so its round is not waited for. */
  onRoleChange(): void {
    for (const id of this.#confirmations.keys()) this.onConfirmed(id, null);
    this.#round = null;
    this.#schedule();
  }

  onCommit(end: number): void {
    this.#committed = end;
    if (end < this.#awaited) return;
    this.#awaited = Number.POSITIVE_INFINITY;
    for (const call of this.#calls) {
      if (call.index === null) continue;
      if (call.index <= end) this.#calls.resolve(call, call.index);
      else this.#awaited = Math.min(this.#awaited, call.index);
    }
  }

  stop(error: LogError): void {
    this.#calls.rejectAll(error);
    this.onRoleChange();
  }

  #schedule(): void {
    const { leader, host } = this.#group;
    if (this.#round !== null || this.#calls.size === 0 || leader === null) return;
    const round = {};
    this.#round = round;
    host.ports.clock.defer(() => {
      if (this.#round === round) void this.#run(round, leader);
    });
  }

  async #run(round: object, leader: NodeId): Promise<void> {
    const { host, settings } = this.#group;
    const calls = [...this.#calls].filter(({ index }) => index === null);
    if (calls.length === 0) return void (this.#round = null);
    const index =
      leader === host.self.node
        ? await this.readIndex()
        : (await host.rpc.call(leader, READ_INDEX, { name: settings.name })).value;
    if (typeof index === 'number') {
      for (const call of calls) call.index ??= index;
      this.#awaited = Math.min(this.#awaited, index);
      this.onCommit(this.#committed);
    } else await new Promise<void>((resolve) => host.ports.clock.setTimer(RETRY, resolve));
    if (this.#round !== round) return;
    this.#round = null;
    this.#schedule();
  }
}
