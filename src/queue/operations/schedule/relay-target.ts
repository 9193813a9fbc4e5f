/**
 * Enqueues the runs that partition 0 relays to another partition. Only the first request of an attempt appends anything, so every
 * request of that attempt gets the same answer.
 */
import type { Clock } from '../../../platform/ports/index.ts';
import { RELAYED_NOTE } from '../../engine/index.ts';
import type { QueueLeader } from '../../engine/index.ts';
import { LEADERSHIP_LOST, ok } from '../../service/index.ts';
import type { Result } from '../../service/index.ts';
import { appendRun } from './append-run.ts';

/** The term and log end of partition 0 when it began. */
export interface Attempt {
  readonly term: number;
  readonly offset: number;
}

export interface RelayRequest extends Attempt {
  /** Empty to ask for the outcome only. */
  readonly batches: readonly Uint8Array[];
  /** The partition count by which their keys were placed. */
  readonly placedAmong?: number;
}

export interface RelayResponse {
  /** Names of schedules. */
  readonly enqueued: readonly string[];
  /** For each batch that this request tried to append. */
  readonly reasons: readonly string[];
}

const compare = (left: Attempt, right: Attempt): number => left.term - right.term || left.offset - right.offset;

function lastAttempt({ notes }: QueueLeader): Attempt & Pick<RelayResponse, 'enqueued'> {
  const [term, offset, ...enqueued] = Buffer.from(notes.get(RELAYED_NOTE) ?? Buffer.from('0 0'))
    .toString()
    .split(' ');
  return { term: Number(term), offset: Number(offset), enqueued };
}

export class RelayTarget {
  readonly #clock: Clock;
  readonly #latest = new WeakMap<QueueLeader, Attempt & { readonly response: Promise<Result<RelayResponse>> }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The requests of one partition take turns. */
  serve(leader: QueueLeader, request: RelayRequest): Promise<Result<RelayResponse>> {
    const latest = this.#latest.get(leader);
    if (latest !== undefined && compare(request, latest) === 0) return latest.response;
    const response = Promise.resolve(latest?.response).then(() => this.#enqueue(leader, request));
    this.#latest.set(leader, { term: request.term, offset: request.offset, response });
    return response;
  }

  async #enqueue(leader: QueueLeader, request: RelayRequest): Promise<Result<RelayResponse>> {
    const order = compare(request, lastAttempt(leader));
    if (order < 0) return ok({ enqueued: [], reasons: [] });
    let reasons: readonly string[] = [];
    if (order > 0) {
      leader.putNote(RELAYED_NOTE, Buffer.from(`${request.term} ${request.offset}`));
      if (!(await leader.commit())) return LEADERSHIP_LOST;
      reasons = await Promise.all(
        request.batches.map((batch) => appendRun(leader, this.#clock, Buffer.from(batch), request.placedAmong)),
      );
    }
    // A partition note is a sync barrier, so partition 0 never records a run that a power loss could take.
    leader.putNote(RELAYED_NOTE, leader.notes.get(RELAYED_NOTE) ?? null);
    return (await leader.commit()) ? ok({ enqueued: lastAttempt(leader).enqueued, reasons }) : LEADERSHIP_LOST;
  }
}
