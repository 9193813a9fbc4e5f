/**
 * The backstop for whatever fills the heap without being charged. It judges by what survives a full collection.
 * See docs/internals/state-memory.md.
 */
import { millis } from '../../raft/index.ts';
import { mebibytes } from '../cluster/memory/index.ts';
import type { StateMemory } from '../cluster/memory/index.ts';
import type { HeapWatch, Ports, Timer } from '../platform/ports/index.ts';
import type { ClientServer } from '../server/index.ts';

/** Of the old space. A shortage begins at the first, and ends below the second. */
const SHORT_SHARE = 0.8;
const RECOVERED_SHARE = 0.75;
/** Connections are closed after a rise by this much, or above the second share. */
const RISE_SHARE = 0.02;
const CRITICAL_SHARE = 0.9;
/** Closing has helped if it has freed this much. */
const FREED_SHARE = 0.002;
/** Connections are chosen by what they are known to hold only if that frees this much. */
const KNOWN_SHARE = 0.01;
/** A collection takes time that grows with the heap, so a larger one is collected less often. */
const COLLECTED_BYTES_PER_MS = 128 << 10;
const INTERVAL_MS_MIN = 1000;
/** While the heap stays as it is, the interval doubles up to this many times. */
const DOUBLINGS_MAX = 3;

export interface HeapGuardOptions {
  readonly ports: Pick<Ports, 'clock' | 'log' | 'host'>;
  readonly memory: Pick<StateMemory, 'isHeapShort' | 'setHeapShort'>;
  readonly clients: Pick<ClientServer, 'closeLargest'>;
}

export class HeapGuard {
  readonly #options: HeapGuardOptions;
  #watch: HeapWatch | null = null;
  #timer: Timer | null = null;
  #limit = Infinity;
  /** The least that has survived since the last step. */
  #baseline = 0;
  /** `settling`: a step has been taken, and a collection that ends now may have begun before it. */
  #phase: 'settling' | 'judging' = 'judging';
  #lastStep: 'refused' | 'closed' | 'in-vain' = 'refused';
  #doublings = 0;
  /** Rounds of closing in a row after which the heap has risen again. */
  #misses = 0;
  /** What survived the last collection that was judged. */
  #judged = 0;

  constructor(options: HeapGuardOptions) {
    this.#options = options;
  }

  start(): void {
    const { host } = this.#options.ports;
    this.#limit = host.oldSpaceBytes?.() ?? Infinity;
    this.#watch = host.watchHeap?.((bytes) => this.#onCollected(bytes)) ?? null;
  }

  stop(): void {
    this.#watch?.stop();
    this.#timer?.cancel();
  }

  #onCollected(bytes: number): void {
    const { memory, ports } = this.#options;
    if (bytes < (memory.isHeapShort ? RECOVERED_SHARE : SHORT_SHARE) * this.#limit) return this.#recover(bytes);
    if (!memory.isHeapShort) {
      ports.log.log('error', 'the heap is nearly full: refusing growth and pausing deliveries', this.#fields(bytes));
      memory.setHeapShort(true);
      return this.#onStep('refused', bytes);
    }
    const hasRisen = bytes > this.#baseline + RISE_SHARE * this.#limit;
    if (this.#lastStep === 'refused') this.#misses = 0;
    else if (hasRisen) this.#misses += 1;
    if (hasRisen) return this.#close(bytes);
    if (this.#phase === 'settling') return;
    const hasFreed = bytes < this.#baseline - FREED_SHARE * this.#limit;
    if (this.#lastStep === 'closed' && hasFreed) return this.#close(bytes);
    if (this.#lastStep === 'refused' && bytes >= CRITICAL_SHARE * this.#limit) return this.#close(bytes);
    if (this.#lastStep === 'closed') this.#lastStep = hasFreed ? 'refused' : 'in-vain';
    const hasChanged = Math.abs(bytes - this.#judged) > FREED_SHARE * this.#limit;
    this.#doublings = hasChanged ? 0 : Math.min(this.#doublings + 1, DOUBLINGS_MAX);
    this.#judged = bytes;
    this.#baseline = Math.min(this.#baseline, bytes);
  }

  #close(bytes: number): void {
    const closed = this.#options.clients.closeLargest(KNOWN_SHARE * this.#limit, this.#misses);
    const fields = { ...this.#fields(bytes), count: closed.length, largest: closed[0]?.remote ?? '' };
    if (closed.length > 0)
      this.#options.ports.log.log('error', 'the heap is nearly full: closed the connections that hold most', fields);
    this.#onStep('closed', bytes);
  }

  #onStep(step: 'refused' | 'closed', bytes: number): void {
    [this.#lastStep, this.#baseline, this.#phase, this.#doublings] = [step, bytes, 'settling', 0];
    this.#judged = bytes;
    this.#collectLater();
  }

  /** A node that refuses growth may not collect by itself for minutes. */
  #collectLater(): void {
    const intervalMs = Math.max(INTERVAL_MS_MIN, Math.ceil(this.#baseline / COLLECTED_BYTES_PER_MS));
    this.#timer?.cancel();
    this.#timer = this.#options.ports.clock.setTimer(millis(intervalMs * 2 ** this.#doublings), () => {
      this.#phase = 'judging';
      this.#collectLater();
      this.#watch?.collect();
    });
  }

  #recover(bytes: number): void {
    const { memory, ports } = this.#options;
    if (!memory.isHeapShort) return;
    this.#timer?.cancel();
    memory.setHeapShort(false);
    ports.log.log('info', 'the heap has room again', this.#fields(bytes));
  }

  #fields(bytes: number): Record<string, string> {
    return { live: mebibytes(bytes), limit: mebibytes(this.#limit) };
  }
}
