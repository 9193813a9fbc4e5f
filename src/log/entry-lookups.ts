/**
 * Finds the batches that `get` asks for, or in which readers begin. One is read at a time and the last is kept, so many concurrent
 * calls cost little memory, and share its decoding.
 */
import type { CommittedBatch } from './contract.ts';
import { LogError } from './errors.ts';
import type { ReplicatedGroup } from './group.ts';
import { abortError, PendingCalls } from './pending-calls.ts';
import type { Call } from './pending-calls.ts';

interface Lookup extends Call<CommittedBatch | null> {
  readonly offset: number;
  isStarted?: boolean;
}

export class EntryLookups {
  readonly #group: ReplicatedGroup;
  readonly #calls: PendingCalls<Lookup>;
  readonly #isLimited: boolean;
  #last: CommittedBatch | null = null;
  #isRunning = false;

  /** @param isLimited whether `timeoutMs` and `maxPendingCalls` apply */
  constructor(group: ReplicatedGroup, { isLimited }: { readonly isLimited: boolean }) {
    const timeout = {
      ms: group.settings.timeoutMs,
      diagnosis: () => group.repair.problems()[0] ?? 'the disk is slow to read',
    };
    this.#group = group;
    this.#isLimited = isLimited;
    this.#calls = new PendingCalls({ clock: group.host.ports.clock, timeout: isLimited ? timeout : null });
  }

  /** `offset` is committed. Null: the log starts above it. */
  find(offset: number, signal: AbortSignal | undefined): Promise<CommittedBatch | null> {
    const { stopped, pendingCalls, settings } = this.#group;
    return new Promise((resolve, reject) => {
      if (stopped !== null) throw stopped;
      if (signal?.aborted === true) throw abortError(signal);
      if (this.#isLimited && pendingCalls + this.#calls.size >= settings.maxPendingCalls)
        throw new LogError('overloaded', `too many calls are pending: maxPendingCalls is ${settings.maxPendingCalls}`);
      this.#calls.add({ resolve, reject, signal, deadline: 0, offset });
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (let call = this.#next(); call !== undefined; call = this.#next()) {
      const last = this.#last;
      if (last !== null && last.base <= call.offset && call.offset < last.end) this.#calls.resolve(call, last);
      // A lookup that waits for a repair must not hold up the others.
      else await this.#group.repair.untilHole(call.offset, this.#read(call));
    }
    this.#isRunning = false;
  }

  /** From the start each time, because calls that wait for a repair stay in the list, and may leave it at any time. */
  #next(): Lookup | undefined {
    for (const call of this.#calls) if (call.isStarted !== true) return call;
    return undefined;
  }

  #read(call: Lookup): Promise<void> {
    call.isStarted = true;
    return this.#group.read(call.offset, {}, 0).then(
      (batches) => this.#calls.resolve(call, (this.#last = batches?.[0] ?? null)),
      (error: unknown) => this.#calls.reject(call, error),
    );
  }
}
