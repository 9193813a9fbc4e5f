/** The application's pending calls to the state machine: they share one limit and one timeout. */
import type { CallOptions, Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { abortError, PendingCalls } from '../pending-calls.ts';
import type { Call } from '../pending-calls.ts';

export class UserCall implements Call<unknown> {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly signal: AbortSignal | undefined;
  deadline = 0;
  isSent = false;
  settled = false;
  previous: this | null | undefined = undefined;
  next: this | null | undefined = undefined;
  /** Lets the queue that holds the call drop it. */
  readonly onEnd: (call: never) => void;

  constructor(
    resolve: (value: never) => void,
    reject: (error: unknown) => void,
    options: CallOptions | undefined,
    onEnd: UserCall['onEnd'],
  ) {
    this.resolve = resolve as (value: unknown) => void;
    this.reject = reject;
    this.signal = options?.signal;
    this.onEnd = onEnd;
  }
}

export class UserCalls extends PendingCalls<UserCall> {
  readonly #group: Group;

  constructor(group: Group) {
    super({
      clock: group.host.ports.clock,
      timeout: { ms: group.settings.timeoutMs, diagnosis: () => group.diagnosis() },
      onEnd: (call) => {
        call.settled = true;
        call.onEnd(call as never);
      },
    });
    this.#group = group;
  }

  /** Throws if the call cannot start. */
  override add(call: UserCall): void {
    const { stopped, settings } = this.#group;
    if (stopped !== null) throw stopped;
    if (call.signal?.aborted === true) throw abortError(call.signal);
    if (this.size >= settings.maxPendingCalls)
      throw new LogError('overloaded', `too many calls are pending: maxPendingCalls is ${settings.maxPendingCalls}`);
    super.add(call);
  }
}
