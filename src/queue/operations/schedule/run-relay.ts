/**
 * At the leader of partition 0: sends runs to the partition of their key, one attempt for each partition at a time.
 * An attempt is committed before it is sent, so a later leader can ask for its outcome.
 */
import { sleep } from '../../../platform/ports/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import { LAST_RUN_NOTE, SCHEDULE_NOTE } from '../../engine/index.ts';
import type { QueueLeader } from '../../engine/index.ts';
import type { LeaderCall } from '../../service/index.ts';
import type { Attempt, RelayRequest, RelayResponse } from './relay-target.ts';

const INTENT_NOTE = 'relay/';
const TIMEOUT_MS = 5000;
const RETRY_MS = 500;

interface Run {
  readonly name: string;
  readonly time: number;
}

/** Stored as JSON. */
interface Intent extends Attempt {
  readonly partition: number;
  readonly runs: readonly Run[];
}

type Payload = Pick<RelayRequest, 'batches' | 'placedAmong'>;

export type RelayCall = LeaderCall<RelayRequest, RelayResponse>;

interface RelayOptions {
  readonly clock: Clock;
  readonly call: RelayCall;
  readonly onStalled: (partition: number, reason: string) => void;
}

export class RunRelay {
  readonly #leader: QueueLeader;
  readonly #options: RelayOptions;
  readonly #busy = new Set<number>();
  /** The partition of each schedule's unresolved run. */
  readonly #pending = new Map<string, number>();

  constructor(leader: QueueLeader, options: RelayOptions) {
    this.#leader = leader;
    this.#options = options;
  }

  /** The partition whose answer this schedule needs before it can run in `partition`; null if there is none. */
  awaited(name: string, partition: number): number | null {
    return this.#pending.get(name) ?? (this.#busy.has(partition) ? partition : null);
  }

  /** Resolves the attempts of former leaders. */
  resume(): readonly Promise<unknown>[] {
    return [...this.#leader.notes]
      .filter(([key]) => key.startsWith(INTENT_NOTE))
      .map(([, note]) => this.#resolve(JSON.parse(Buffer.from(note).toString()) as Intent, { batches: [] }));
  }

  /** Resolves once the notes tell which runs were enqueued, to the reasons that are known. */
  send(
    partition: number,
    sent: readonly (Run & { readonly batch: Uint8Array })[],
    placedAmong: number,
  ): Promise<readonly string[]> {
    const { replica, logEnd: offset } = this.#leader.partition;
    const intent: Intent = {
      term: replica.term,
      offset,
      partition,
      runs: sent.map(({ name, time }) => ({ name, time })),
    };
    this.#leader.putNote(`${INTENT_NOTE}${partition}`, Buffer.from(JSON.stringify(intent)));
    return this.#resolve(intent, { batches: sent.map(({ batch }) => batch), placedAmong });
  }

  async #resolve(intent: Intent, payload: Payload): Promise<readonly string[]> {
    const [leader, { partition, runs }] = [this.#leader, intent];
    this.#busy.add(partition);
    for (const { name } of runs) this.#pending.set(name, partition);
    const response = (await leader.commit()) ? await this.#ask(intent, payload) : null;
    if (response === null) return [];
    for (const { name, time } of runs)
      if (response.enqueued.includes(name) && leader.notes.has(SCHEDULE_NOTE + name))
        leader.putNote(LAST_RUN_NOTE + name, new TextEncoder().encode(String(time)));
    leader.putNote(`${INTENT_NOTE}${partition}`, null);
    // A next run in partition 0 must come after these notes in the log.
    if (!(await leader.commit())) return [];
    this.#busy.delete(partition);
    for (const { name } of runs) this.#pending.delete(name);
    return response.reasons;
  }

  /** After a failure it asks without the runs, so that the policy for missed runs decides on them again. */
  async #ask({ term, offset, partition }: Intent, first: Payload): Promise<RelayResponse | null> {
    const { clock, call, onStalled } = this.#options;
    const target = { topicId: this.#leader.partition.id.topicId, partition };
    for (let payload = first; !this.#leader.closed; payload = { batches: [] }) {
      const result = await call(target, { term, offset, ...payload }, TIMEOUT_MS);
      if (result.kind === 'ok') return result.value;
      if (this.#leader.closed) break;
      onStalled(partition, result.message);
      await sleep(clock, RETRY_MS);
    }
    return null;
  }
}
