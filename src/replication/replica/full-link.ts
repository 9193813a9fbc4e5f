/** What a replica has to know to share a full link: whether it has little to send, and whether its writers must slow down. */
import { effectiveMinInsync, millis, offset } from '../../../raft/index.ts';
import type { CoreState, Millis, NodeId, Offset } from '../../../raft/index.ts';
import type { StoredBatch } from '../../../storage/index.ts';

export const LIGHT_BYTES = 32 << 10;

/** Knows an offset after which the log holds little: at most three times `LIGHT_BYTES`. */
export class LightTail {
  start: Offset;
  #nextStart: Offset;
  #bytes = 0;

  constructor(logEnd: Offset) {
    this.start = logEnd;
    this.#nextStart = logEnd;
  }

  onAppended({ position: { base, end, bytes } }: StoredBatch): void {
    // The log was truncated.
    if (base < this.#nextStart) [this.start, this.#nextStart] = [base, base];
    this.#bytes += bytes;
    if (this.#bytes <= LIGHT_BYTES) return;
    this.start = bytes > LIGHT_BYTES ? end : this.#nextStart;
    this.#nextStart = end;
    this.#bytes = 0;
  }
}

/** The followers that a commit needs, and at least one. */
function neededFollowers({ assignment }: CoreState): number {
  return assignment === null ? 1 : Math.max(1, effectiveMinInsync(assignment) - 1);
}

export function canCommit(core: CoreState): boolean {
  return core.role.kind === 'leader' && (core.assignment?.isr.length ?? Infinity) > neededFollowers(core);
}

/**
 * Whether the full link to `peer` decides how fast the group can commit. It does not if enough other followers have room: this one
 * then falls behind them, and leaves the ISR.
 */
export function limitsCommits(core: CoreState, peer: NodeId, now: number): boolean {
  const { role, highWatermark, config } = core;
  if (role.kind !== 'leader' || (role.progress.get(peer)?.match ?? -1) < highWatermark) return false;
  let withRoom = 0;
  for (const { peer: other, match, fullLink } of role.progress.values()) {
    const hasRoom = fullLink === null || now - fullLink.at >= config.lagMax / 2;
    if (other !== peer && match >= highWatermark && hasRoom) withRoom += 1;
  }
  return withRoom < neededFollowers(core);
}

export interface Slowdown {
  readonly until: Millis;
  /** The high watermark when it began, and how far writes had been acknowledged. */
  readonly committed: Offset;
  readonly acknowledged: Offset;
}

/** Starts or extends it. */
export function slowDown(core: CoreState, current: Slowdown | null, now: number): Slowdown {
  const { committed = core.highWatermark, acknowledged = core.durableEnd } = current ?? {};
  return { committed, acknowledged, until: millis(now + core.config.lagMax / 2) };
}

/** Acknowledgements advance half as fast as commits until those have caught up. A full stop would make writers time out and retry. */
export function slowedAckEnd({ highWatermark, durableEnd }: CoreState, { committed, acknowledged }: Slowdown): Offset {
  const paced = acknowledged + Math.floor((highWatermark - committed) / 2);
  return offset(Math.min(durableEnd, Math.max(highWatermark, paced)));
}
