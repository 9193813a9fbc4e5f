/**
 * The state that a log's deleted prefix leaves behind. Unlike a saved state, it cannot wait for a checkpoint: no replay brings it back.
 *
 * Truncations and resets leave it in place. The reader checks that the log still has its offset and term.
 *
 * The value of `state/<log>/start` is that offset (8 bytes), that term (4 bytes), and then the state.
 */
import { millis, offset, term } from '../../../raft/index.ts';
import type { Clock } from '../../clock.ts';
import type { KeyValue } from '../../key-value.ts';
import type { PrefixState } from '../../replica-log.ts';
import { statePrefix } from './saved-states.ts';

const HEADER_BYTES = 12;
const FULL_CHECK = millis(100);

export function startStateKey(log: number): string {
  return `${statePrefix(log)}start`;
}

/** One per store. Retention trims thousands of logs at once, so their writes share a sync. */
export class StartStates {
  readonly #keyValue: KeyValue;
  readonly #clock: Clock;
  readonly #isFull: () => boolean;
  readonly #unwritten = new Map<number, PrefixState>();
  #lastSync: Promise<void> = Promise.resolve();
  #nextSync: Promise<void> | null = null;

  constructor(keyValue: KeyValue, clock: Clock, isFull: () => boolean) {
    this.#keyValue = keyValue;
    this.#clock = clock;
    this.#isFull = isFull;
  }

  /** Resolves when it is durable, or the store waits for space, which the trim is about to free. */
  save(log: number, saved: PrefixState): Promise<void> {
    const value = Buffer.concat([Buffer.alloc(HEADER_BYTES), saved.state]);
    value.writeBigUInt64BE(BigInt(saved.end));
    value.writeUInt32BE(saved.term, 8);
    this.#unwritten.set(log, saved);
    void this.#keyValue.apply([{ kind: 'put', key: startStateKey(log), value }], { sync: false });
    if (this.#nextSync !== null) return this.#nextSync;
    this.#lastSync = this.#lastSync.then(() => this.#sync());
    return (this.#nextSync = this.#unlessFull(this.#lastSync));
  }

  async load(log: number): Promise<PrefixState | null> {
    const unwritten = this.#unwritten.get(log);
    if (unwritten !== undefined) return unwritten;
    const value = await this.#keyValue.get(startStateKey(log));
    if (value === null) return null;
    const header = Buffer.from(value.subarray(0, HEADER_BYTES));
    const end = offset(Number(header.readBigUInt64BE()));
    return { end, term: term(header.readUInt32BE(8)), state: value.subarray(HEADER_BYTES) };
  }

  async #sync(): Promise<void> {
    this.#nextSync = null;
    const written = [...this.#unwritten];
    await this.#keyValue.apply([], { sync: true });
    for (const [log, saved] of written) if (this.#unwritten.get(log) === saved) this.#unwritten.delete(log);
  }

  #unlessFull(sync: Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (this.#isFull()) resolve();
        else timer = this.#clock.setTimer(FULL_CHECK, check);
      };
      let timer = this.#clock.setTimer(FULL_CHECK, check);
      void sync.then(() => resolve(timer.cancel()));
    });
  }
}
