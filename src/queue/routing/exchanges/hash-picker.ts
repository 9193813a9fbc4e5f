/**
 * Picks the one binding of a hash exchange that a message takes. The choice depends only on the message and the set of bindings,
 * so it is the same on every node and after restarts. Changing a hash function would move keys between queues.
 *
 * `x-consistent-hash` uses weighted rendezvous hashing: a new binding only takes keys, and a removed one only gives up its own.
 * `x-modulus-hash` takes the hash modulo the number of bindings, in the order of their destinations.
 *
 * The exchange passes over a binding whose `x-filter-sql` does not match, and an exclusive queue whose node is down.
 */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { hashedHeaders, routingTypeOf } from '../../../cluster/metadata/routing/index.ts';
import type { Binding, Exchange } from '../../../cluster/metadata/routing/index.ts';
import { hashBytes, hashKeys } from './key-hash.ts';

interface Candidate {
  readonly binding: Binding;
  /** Exchanges sort before queues, as in RabbitMQ. */
  readonly name: Buffer;
  readonly seed: number;
  readonly weight: number;
}

const MODULUS_MASK = 2 ** 27 - 1;
const EMPTY = new Uint8Array(0);

function candidateOf(binding: Binding): Candidate {
  const name = Buffer.from(`${binding.topic === null ? 'exchange' : 'queue'} ${binding.destination}`);
  return { binding, name, seed: hashBytes(name, 0), weight: Number(binding.routingKey) };
}

/** Uniform between 0 and 1, both excluded. The mixing is MurmurHash3's finalizer. */
function draw(hash: number, seed: number): number {
  let bits = hash ^ seed;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85eb_ca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
  return (((bits ^ (bits >>> 16)) >>> 0) + 0.5) / 2 ** 32;
}

function highestScore(candidates: readonly Candidate[], hash: number): Binding | undefined {
  let best: Binding | undefined;
  let bestScore = -Infinity;
  for (const { binding, seed, weight } of candidates) {
    const score = Math.log(draw(hash, seed)) / weight;
    if (score <= bestScore) continue;
    best = binding;
    bestScore = score;
  }
  return best;
}

export class HashPicker {
  readonly #isConsistent: boolean;
  readonly #headers: readonly string[] | null;
  readonly #candidates = new Map<Binding, Candidate>();
  /** Null after a change. */
  #sorted: readonly Candidate[] | null = null;

  constructor(exchange: Exchange) {
    this.#isConsistent = routingTypeOf(exchange) === 'x-consistent-hash';
    this.#headers = this.#isConsistent ? hashedHeaders(exchange.arguments) : null;
  }

  get readsHeaders(): boolean {
    return this.#headers !== null;
  }

  add(binding: Binding): void {
    this.#candidates.set(binding, candidateOf(binding));
    this.#sorted = null;
  }

  delete(binding: Binding): void {
    this.#candidates.delete(binding);
    this.#sorted = null;
  }

  /** If the first choice is not eligible, it picks among those that are. No other key moves. */
  pick(
    keys: readonly string[],
    headers: readonly RecordHeader[],
    isEligible: (binding: Binding) => boolean,
  ): Binding | undefined {
    const all = (this.#sorted ??= [...this.#candidates.values()].sort((left, right) => left.name.compare(right.name)));
    const hash = this.#hashOf(keys, headers);
    const first = this.#choose(all, hash);
    if (first === undefined || isEligible(first)) return first;
    const eligible = all.filter(({ binding }) => isEligible(binding));
    // The keys that come here share one remainder, so the same hash could send them all to one binding.
    return this.#choose(eligible, this.#isConsistent ? hash : Math.floor(draw(hash, 0) * 2 ** 32));
  }

  #choose(candidates: readonly Candidate[], hash: number): Binding | undefined {
    return this.#isConsistent
      ? highestScore(candidates, hash)
      : candidates[(hash & MODULUS_MASK) % candidates.length]?.binding;
  }

  /** As in RabbitMQ, only `x-modulus-hash` includes the CC and BCC keys. */
  #hashOf(keys: readonly string[], headers: readonly RecordHeader[]): number {
    if (this.#headers === null) return hashKeys(this.#isConsistent && keys.length > 1 ? keys.slice(0, 1) : keys);
    for (const name of this.#headers) {
      const header = headers.findLast(({ key }) => key === name);
      if (header !== undefined) return hashBytes(header.value ?? EMPTY, 0);
    }
    return 0;
  }
}
