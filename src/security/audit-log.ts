/**
 * The audit log: lines of the node's log that have an `audit` field.
 *
 * Every change is written. Denials and failed logins are limited per caller and in total, so that a client can neither fill
 * the disk nor hide another's entries. What is left out is counted.
 */
import { millis } from '../../raft/index.ts';
import type { Clock, LogFields, LogSink, Timer } from '../platform/ports/index.ts';
import type { AuthFailure, Caller } from './principal.ts';

const WINDOW = millis(10_000);
const LINES_PER_CALLER_MAX = 50;
const CALLERS_MAX = 200;
const FIELD_LENGTH_MAX = 4096;

export class AuditLog {
  readonly #sink: LogSink;
  readonly #clock: Clock;
  readonly #counts = new Map<string, number>();
  #suppressed = 0;
  #window: Timer | null = null;

  constructor(sink: LogSink, clock: Clock) {
    this.#sink = sink;
    this.#clock = clock;
  }

  /** An administrative request that was authorized. `fields` must hold no secret. */
  change({ principal, host }: Caller, request: string, fields: LogFields = {}): void {
    this.#sink.log('info', 'administrative change', shorten({ audit: 'change', principal, host, request, ...fields }));
  }

  denied({ principal, host }: Caller, fields: LogFields): void {
    if (this.#admits(`${host} ${principal}`))
      this.#sink.log('warn', 'access denied', shorten({ audit: 'denied', principal, host, ...fields }));
  }

  authenticationFailed(host: string, mechanism: string, { reason, user }: AuthFailure): void {
    if (this.#admits(host))
      this.#sink.log(
        'warn',
        'authentication failed',
        shorten({ audit: 'authentication', host, mechanism, user: user ?? null, reason }),
      );
  }

  /** Ends the current window. */
  flush(): void {
    if (this.#suppressed > 0)
      this.#sink.log('warn', 'audit entries suppressed', { audit: 'suppressed', count: this.#suppressed });
    this.#suppressed = 0;
    this.#counts.clear();
    this.#window?.cancel();
    this.#window = null;
  }

  #admits(key: string): boolean {
    this.#window ??= this.#clock.setTimer(WINDOW, () => this.flush());
    const count = this.#counts.get(key) ?? 0;
    const admitted = count === 0 ? this.#counts.size < CALLERS_MAX : count < LINES_PER_CALLER_MAX;
    if (admitted) this.#counts.set(key, count + 1);
    else this.#suppressed += 1;
    return admitted;
  }
}

function shorten(fields: LogFields): LogFields {
  return Object.fromEntries(
    Object.entries(fields).map(([key, value]) => [
      key,
      typeof value === 'string' && value.length > FIELD_LENGTH_MAX ? `${value.slice(0, FIELD_LENGTH_MAX)}...` : value,
    ]),
  );
}
