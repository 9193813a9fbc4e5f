/** J20: a listener that keeps up gets each event of its queue once, through failovers and reclaim. */
import { ClientError } from '../../../src/client/index.ts';
import type { QueueEvent } from '../../../src/client/api/jobs/event-types.ts';
import { EVENT_LIMITS } from '../../../src/message/index.ts';
import { checked } from '../../activity.ts';
import { connectNatively, orClientError } from '../native/clients.ts';
import type { ScenarioContext } from '../scenario.ts';

export class EventAudit {
  readonly #context: ScenarioContext;
  readonly #since: number;
  readonly #seen = new Set<string>();
  /** What other clients know to be committed, and the listener has yet to get. */
  readonly #awaited = new Set<string>();
  #mayMiss = false;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#since = context.ledger.now();
  }

  /** Call it before the first send. */
  async listen(name: string): Promise<void> {
    const context = this.#context;
    const { client } = connectNatively(context, context.user('listener'));
    const queue = await client.queue(name);
    const onError = (error: unknown): void => this.#onError(error);
    const runner = await orClientError(queue.listen((event) => this.#onEvent(event), { onError }));
    const ended = (error: ClientError | void): void => this.#report(`the listener ended: ${error?.message}`);
    if (!(runner instanceof ClientError)) context.spawn('listening', () => orClientError(runner.done).then(ended));
    // The cluster begins at the previous feature level.
    else if (runner.code === 'UNSUPPORTED_VERSION') this.#mayMiss = true;
    else ended(runner);
  }

  /** @param what `end`, or the text of an error or of progress */
  expect(id: string, what: string): void {
    if (!this.#seen.has(`${id} ${what}`)) this.#awaited.add(`${id} ${what}`);
  }

  async finish(): Promise<void> {
    const isDone = (): boolean => this.#awaited.size === 0 || this.#mayMiss || this.#mayBeUnsynced();
    if (await this.#context.expect('the listener has every event', isDone)) return;
    for (const each of this.#awaited) this.#report(`the listener has missed ${each}`);
  }

  #onEvent(event: QueueEvent): void {
    const { ledger, health } = this.#context;
    checked('J20');
    if (event.type === 'progress')
      // A worker that got no response sends its progress again.
      return this.#note(`${event.id} ${String(event.progress)}`, !health.isCalm(this.#since, ledger.now()));
    if (event.type === 'failed' && event.error?.name === 'Error') this.#note(`${event.id} ${event.error.message}`);
    if (event.type === 'completed' || event.isFinal) this.#note(`${event.id} end`);
  }

  #note(what: string, mayRepeat = false): void {
    if (this.#seen.has(what) && !mayRepeat) this.#report(`the listener got ${what} twice`);
    this.#seen.add(what);
    this.#awaited.delete(what);
  }

  #onError(error: unknown): void {
    if (!(error instanceof ClientError)) return this.#report(`the listener failed: ${String(error)}`);
    if (error.code !== 'OFFSET_OUT_OF_RANGE') return;
    const { ledger, health } = this.#context;
    const mayBeBehind = ledger.now() - this.#since > EVENT_LIMITS.holdMs && !health.isCalm(this.#since, ledger.now());
    if (!mayBeBehind || error.reason !== 'deleted') this.#report(error.message);
    this.#mayMiss = true;
  }

  #mayBeUnsynced(): boolean {
    return this.#context.health.mayBeUnsynced(this.#since, this.#context.ledger.now());
  }

  #report(text: string): void {
    if (!this.#mayBeUnsynced()) this.#context.ledger.report('J20', text);
  }
}
