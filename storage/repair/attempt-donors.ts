/** The donors of one repair attempt, and what their responses have shown. */
import type { Offset } from '../../raft/index.ts';
import type { CopyRequest, CopyResponse, Donor } from '../log-integrity.ts';
import { isCompactedAhead } from './donations.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Only the requests that go through `all` are noted. */
export class AttemptDonors {
  readonly all: readonly Donor[];
  hasResponse = false;
  /** Some donor has unproven batches. */
  hasUnproven = false;
  readonly #log: RepairedLog['log'];
  readonly #missed = new Set<Donor>();
  readonly #compactedEnds = new Map<Donor, Offset>();
  /** Some donor's copy is usable only after its compaction has ended, or this log has caught up. */
  #isPostponed = false;

  constructor({ log }: RepairedLog, donors: readonly Donor[]) {
    this.#log = log;
    this.all = donors.map((ask) => {
      const donor: Donor = async (request) => {
        const response = await ask(request);
        this.#note(donor, request, response);
        return response;
      };
      return donor;
    });
  }

  get answering(): readonly Donor[] {
    return this.all.filter((donor) => !this.#missed.has(donor));
  }

  /** Whether the same requests would get no more later. Only then may a guess follow. */
  get areExhausted(): boolean {
    return this.#missed.size === 0 && !this.#isPostponed;
  }

  #note(donor: Donor, request: CopyRequest, response: CopyResponse | null): void {
    if (response === null) this.#missed.add(donor);
    else this.hasResponse = true;
    if (response?.kind === 'missing') this.hasUnproven ||= response.hasUnproven === true;
    if (response?.kind !== 'batches') return;
    const { end } = response.compacted;
    const isCompacting = (this.#compactedEnds.get(donor) ?? end) !== end;
    this.#compactedEnds.set(donor, end);
    this.#isPostponed ||= isCompacting || isCompactedAhead(this.#log.facts, request, response);
  }
}
