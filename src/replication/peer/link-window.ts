/**
 * How many bytes may be in flight on a data lane: enough to fill the link, and few enough that the queue stays in this node.
 *
 * The lane puts probes between its frames. The peer responds to each with the time at which it read it. That gives:
 *
 * - the bytes in flight: those after the last probe that was answered;
 * - the link's capacity: two probes of one write arrive as far apart as the bytes between them take. A low quantile counts, because a
 *   stalled peer reads several at once. A busy peer always does, so a lack of CPU does not look like a narrow link;
 * - the time that a probe was queued on its way out: its one-way delay above the least one. The clocks need not agree, and a queue
 *   in the other direction does not count.
 *
 * The window is what the path holds without a queue, plus what the link carries in one least round trip (within `QUEUE_MS`).
 * It shrinks while it is not used, as in RFC 7661, because the link may have become narrower meanwhile.
 * A full link hides a change of the least delay, so it is left to run empty now and then.
 *
 * Limits:
 * - A link that becomes much narrower while it is in use, or in a pause of under 3 s, still gets the old window once. That can
 *   cause an election.
 * - The least queue time keeps the window open between the turns of a busy event loop. Below about 2 Mbit/s, the least window
 *   alone takes more than 250 ms.
 * - Each pair of nodes has its own window, so several workers behind one link queue more in the network than one node would.
 */
const KIB = 1024;
const WINDOW_MIN = 64 * KIB;
/** An unused window halves in this time, down to this size. */
const UNUSED = { halfLifeMs: 500, bytes: 1024 * KIB } as const;
const QUEUE_BYTES_MIN = 32 * KIB;
const QUEUE_MS = { min: 40, max: 100 } as const;
/** The bytes between two probes, an eighth of the window if that lies within these. */
const SPACING = { min: 16 * KIB, max: 1024 * KIB } as const;
/** Probes that are closer together say too little about the capacity. */
const PAIR_BYTES_MIN = SPACING.min / 2;
/** A shorter gap counts as this share of the queue time. The window then at most doubles in a round trip. */
const GAP_MIN_SHARE = 1 / 16;
const CAPACITY_SAMPLES = 11;
const ROUND_TRIP_SAMPLES = 3;
/** The share of the samples that lie below the capacity which sizes the window. Too large a window costs more than too small a one. */
const CAPACITY_QUANTILE = 1 / 4;
/** A full link runs empty once in this many round trips, which costs less than one of them. */
const DRAIN_ROUND_TRIPS = 64;
/** The least round trip is that of the last one or two such periods in which the lane was ever empty. */
const LEAST_PERIOD_MS = 10_000;
/** Unanswered probes that are remembered. */
const PROBES_MAX = 256;

/** Of the request ids that probes use. Calls count from 1. */
export const FIRST_PROBE_ID = 2 ** 48;

export interface SentFrame {
  readonly buffers: readonly Uint8Array[];
  readonly bytes: number;
}

interface Probe {
  readonly id: number;
  readonly sentAt: number;
  /** All bytes that were sent before it, and those of them that were in flight. */
  readonly position: number;
  readonly inFlight: number;
  /** The bytes since the previous probe, if both are in one write; otherwise 0. */
  readonly pairBytes: number;
  readonly isUnloaded: boolean;
}

function quantile(values: readonly number[], share: number): number | null {
  return values.toSorted((left, right) => left - right)[Math.floor(share * values.length)] ?? null;
}

function addSample(values: number[], value: number, countMax: number): void {
  if (values.push(value) > countMax) values.shift();
}

export class LinkWindow {
  /** All bytes that were written. */
  sentBytes = 0;
  /** All bytes that the peer is known to have read. */
  deliveredBytes = 0;
  #size = WINDOW_MIN;
  readonly #newProbe: () => { readonly id: number; readonly buffers: readonly Uint8Array[] };
  readonly #probes: Probe[] = [];
  #probedBytes = 0;
  #lastAnswer: { readonly position: number; readonly readAt: number } | null = null;
  /** In bytes per millisecond. */
  readonly #capacities: number[] = [];
  readonly #roundTrips: number[] = [];
  #pathBytes = 0;
  /** The most bytes in flight, fading with time. */
  #used = { bytes: 0, at: 0 };
  /** The least one-way delay, including the offset between the clocks. */
  #baseDelay = Infinity;
  #baseAt = -Infinity;
  #least = { current: Infinity, previous: Infinity, since: -Infinity };
  /** While the lane runs empty: the position that the peer has to reach. */
  #drainTo: number | null = null;
  #isDrained = false;

  constructor(newProbe: () => { readonly id: number; readonly buffers: readonly Uint8Array[] }) {
    this.#newProbe = newProbe;
  }

  /** May be negative. */
  get freeBytes(): number {
    return this.#drainTo === null ? this.#size - (this.sentBytes - this.deliveredBytes) : 0;
  }

  /** The bytes between two probes. The window opens in such steps. */
  get stepBytes(): number {
    return Math.min(SPACING.max, Math.max(SPACING.min, Math.floor(this.#size / 8)));
  }

  get roundTripMs(): number | null {
    return quantile(this.#roundTrips, 1 / 2);
  }

  get leastRoundTripMs(): number | null {
    const least = Math.min(this.#least.current, this.#least.previous);
    return least === Infinity ? null : least;
  }

  get bytesPerSecond(): number | null {
    const capacity = quantile(this.#capacities, 1 / 2);
    return capacity === null ? null : 1000 * capacity;
  }

  get hasProbes(): boolean {
    return this.#probes.length > 0;
  }

  needsProbe(bytes: number): boolean {
    // A lane that has no probe under way is far from full.
    const spacing = this.hasProbes ? this.stepBytes : 3 * this.stepBytes;
    return this.sentBytes + bytes - this.#probedBytes >= spacing;
  }

  /** Counts a write that has no probes. */
  onWritten(bytes: number): void {
    this.sentBytes += bytes;
  }

  /** Counts a write, and returns its buffers with probes between the frames and after the last. */
  withProbes(frames: readonly SentFrame[], now: number): readonly Uint8Array[] {
    const buffers: Uint8Array[] = [];
    const isPaired = frames.reduce((sum, { bytes }) => sum + bytes, 0) >= PAIR_BYTES_MIN;
    if (isPaired || frames.length === 0) buffers.push(...this.#probe(now, false));
    for (const frame of frames) {
      for (const buffer of frame.buffers) buffers.push(buffer);
      this.sentBytes += frame.bytes;
      if (frame === frames.at(-1) || this.sentBytes - this.#probedBytes >= this.stepBytes)
        buffers.push(...this.#probe(now, isPaired));
    }
    return buffers;
  }

  /**
   * @param readAt by the peer's clock. If the peer does not tell it, pass `now`.
   * @param isFull data is waiting for the window
   */
  onAnswer(id: number, readAt: number, now: number, isFull: boolean): void {
    const probe = this.#probes.splice(0, this.#probes.findIndex((each) => each.id === id) + 1).at(-1);
    if (probe === undefined) return;
    const [roundTrip, delay] = [now - probe.sentAt, readAt - probe.sentAt];
    this.deliveredBytes = probe.position;
    this.#noteRoundTrip(roundTrip, probe.isUnloaded, now);
    if (probe.isUnloaded) this.#baseAt = now;
    if (probe.isUnloaded || delay < this.#baseDelay) this.#baseDelay = delay;
    const queueMs = Math.min(QUEUE_MS.max, Math.max(QUEUE_MS.min, this.leastRoundTripMs ?? 0));
    if (probe.pairBytes >= PAIR_BYTES_MIN && this.#lastAnswer?.position === probe.position - probe.pairBytes)
      this.#noteCapacity(probe.pairBytes, readAt - this.#lastAnswer.readAt, GAP_MIN_SHARE * queueMs);
    this.#lastAnswer = { position: probe.position, readAt };

    const queuedMs = Math.min(roundTrip, delay - this.#baseDelay);
    const pathBytes = queuedMs > 0 ? probe.inFlight * (1 - queuedMs / roundTrip) : probe.inFlight;
    // Without a queue, the lane may just have had little to send.
    this.#pathBytes = queuedMs < queueMs ? Math.max(this.#pathBytes, pathBytes) : pathBytes;
    const queueBytes = Math.max(QUEUE_BYTES_MIN, (quantile(this.#capacities, CAPACITY_QUANTILE) ?? 0) * queueMs);
    const fadedBytes = this.#used.bytes * 2 ** ((this.#used.at - now) / UNUSED.halfLifeMs);
    this.#used = { bytes: Math.max(probe.inFlight, fadedBytes), at: now };
    const sizeMax = Math.max(UNUSED.bytes, 2 * this.#used.bytes);
    this.#size = Math.max(WINDOW_MIN, Math.floor(Math.min(this.#pathBytes + queueBytes, sizeMax)));

    if (this.#drainTo !== null && probe.position >= this.#drainTo) [this.#drainTo, this.#isDrained] = [null, true];
    else if (isFull && this.#drainTo === null && this.#probes.length > 0 && this.#isBaseOld(queueMs, now))
      [this.#drainTo, this.#baseAt] = [this.#probedBytes, now];
  }

  #isBaseOld(queueMs: number, now: number): boolean {
    return now - this.#baseAt > DRAIN_ROUND_TRIPS * ((this.leastRoundTripMs ?? 0) + queueMs);
  }

  #probe(now: number, isPaired: boolean): readonly Uint8Array[] {
    const { id, buffers } = this.#newProbe();
    const position = this.sentBytes;
    const isUnloaded = this.#isDrained || this.#probes.length === 0;
    const pairBytes = isPaired ? position - this.#probedBytes : 0;
    const probe = { id, sentAt: now, position, inFlight: position - this.deliveredBytes, pairBytes, isUnloaded };
    if (this.#probes.push(probe) > PROBES_MAX) this.#probes.shift();
    this.#probedBytes = position;
    this.#isDrained = false;
    return buffers;
  }

  #noteRoundTrip(roundTrip: number, isUnloaded: boolean, now: number): void {
    addSample(this.#roundTrips, roundTrip, ROUND_TRIP_SAMPLES);
    if (isUnloaded && now - this.#least.since > LEAST_PERIOD_MS)
      this.#least = { current: roundTrip, previous: this.#least.current, since: now };
    else this.#least.current = Math.min(this.#least.current, roundTrip);
  }

  #noteCapacity(bytes: number, gapMs: number, gapMinMs: number): void {
    const atLeast = Math.max(bytes / gapMinMs, quantile(this.#capacities, CAPACITY_QUANTILE) ?? 0);
    addSample(this.#capacities, gapMs > gapMinMs ? bytes / gapMs : atLeast, CAPACITY_SAMPLES);
  }
}
