/** Group commit for a partition's schedules: the changes that wait for the scheduler's turn share that turn, and one commit. */
import type { QueueLeader } from '../../engine/index.ts';
import { LEADERSHIP_LOST, ok } from '../../service/index.ts';
import type { QueueError, Result } from '../../service/index.ts';

/** Bounds the cron arithmetic of one turn. */
const CHANGES_MAX = 32;

/** A refusal, or what to do once the change's notes are committed. */
type Prepared<Value> = QueueError | (() => Value);
type InTurn = (work: () => Promise<void>) => Promise<void>;

/** Writes the notes of a change, and resolves to the step that completes it. */
type Change = () => Promise<() => void>;

export class ScheduleChanges {
  readonly #leader: QueueLeader;
  readonly #inTurn: InTurn;
  /** Its turn has not begun. */
  #open: { readonly changes: Change[]; readonly done: Promise<void> } | null = null;

  constructor(leader: QueueLeader, inTurn: InTurn) {
    this.#leader = leader;
    this.#inTurn = inTurn;
  }

  /** `prepare` sees the notes of all earlier changes. */
  async make<Value>(prepare: () => Prepared<Value> | Promise<Prepared<Value>>): Promise<Result<Value>> {
    if (this.#open === null || this.#open.changes.length === CHANGES_MAX) {
      const changes: Change[] = [];
      this.#open = { changes, done: this.#inTurn(() => this.#commit(changes)) };
    }
    let result: Result<Value> = LEADERSHIP_LOST;
    this.#open.changes.push(async () => {
      const prepared = await prepare();
      return () => void (result = typeof prepared === 'function' ? ok(prepared()) : prepared);
    });
    await this.#open.done;
    return result;
  }

  async #commit(changes: readonly Change[]): Promise<void> {
    if (this.#open?.changes === changes) this.#open = null;
    const completions: (() => void)[] = [];
    for (const change of changes) completions.push(await change());
    if (await this.#leader.commit()) for (const complete of completions) complete();
  }
}
