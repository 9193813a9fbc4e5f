/**
 * Serves remote clients of a state machine. A client owns a session of the replicated table, so a member keeps nothing for it: it
 * proposes each batch, waits until it has applied that offset, and answers from the table.
 */
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { checkBatch, decodePlain, encodeBatch, encodeControl, encodePlain, messageOf } from '../machine/index.ts';
import type { MachineRunner, Session } from '../machine/index.ts';
import { describeValue, invalid } from '../options.ts';
import { BATCH_CALLS, OPEN_SESSION, QUERY, SUBMIT, WATCH } from './methods.ts';
import type { NamedQuery, RemoteSession, SubmitResponse } from './methods.ts';
import type { ClientService } from './service.ts';
import { BATCHES_MAX } from './wire.ts';

/** Added to the timeout of a client's session. A member's is whole, so every release stores the difference in its snapshots. */
const CLIENT_MARK = 0.5;
/** Offset 0 holds the first election, so no session has this id. */
const NO_SESSION = { session: 0, sequence: 0, settled: 0, attempt: 0 };

class ClientSessions {
  readonly #group: Group;
  readonly #runner: MachineRunner<unknown>;
  #opening = 0;
  #pendingBytes = 0;

  constructor(group: Group, runner: MachineRunner<unknown>) {
    this.#group = group;
    this.#runner = runner;
  }

  async open(wantedMs: number, signal: AbortSignal): Promise<RemoteSession> {
    const runner = this.#runner;
    const { maxSessions, sessionTimeoutMs } = runner.settings;
    await runner.queries.after(0, () => null, signal);
    const isFull = (): boolean => runner.status().sessions + this.#opening >= maxSessions;
    // Sessions expire only when an entry advances the log's time.
    if (isFull()) await this.#apply(encodeBatch(NO_SESSION, []), signal, () => null);
    if (isFull())
      throw new LogError(
        'overloaded',
        `too many sessions (maxSessions is ${maxSessions}): reuse clients, or wait until some expire`,
      );
    const timeoutMs = Math.min(wantedMs, sessionTimeoutMs) + CLIENT_MARK;
    const { version } = runner.submitter;
    const entry = {
      kind: 'open-session',
      token: 'client',
      timeoutMs,
      ...(version !== undefined && { version }),
    } as const;
    this.#opening += 1;
    try {
      return await this.#apply(encodeControl(entry), signal, (id) => ({ id, timeoutMs }));
    } finally {
      this.#opening -= 1;
    }
  }

  /** Nothing is awaited before the proposal, so that the batches of a connection stay in order. */
  async submit(entry: Buffer, signal: AbortSignal): Promise<SubmitResponse> {
    const { maxEntryBytes, maxPendingBytes } = this.#group.settings;
    const { session: id, sequence, settled } = checkBatch(entry, BATCH_CALLS, maxEntryBytes);
    if (sequence - settled >= BATCHES_MAX) throw invalid(`a session may have ${BATCHES_MAX} unsettled batches`);
    const session = this.#runner.session(id);
    if (session === 'unknown' || this.#group.isUpgrading) return { kind: 'retry' };
    if (session === 'expired') return { kind: 'expired' };
    if (Number.isInteger(session.timeoutMs)) throw new LogError('refused', `session ${id} belongs to a member`);
    if (this.#pendingBytes > 0 && this.#pendingBytes + entry.length > maxPendingBytes) return { kind: 'retry' };
    this.#pendingBytes += entry.length;
    try {
      return await this.#apply(entry, signal, () => responseOf(this.#runner.session(id), sequence));
    } finally {
      this.#pendingBytes -= entry.length;
    }
  }

  async #apply<Value>(entry: Buffer, signal: AbortSignal, read: (offset: number) => Value): Promise<Value> {
    const offset = await this.#group.propose([entry], { immediate: true, signal });
    try {
      return await this.#runner.queries.after(offset + 1, () => read(offset), signal);
    } catch (cause) {
      throw new LogError('outcome-unknown', messageOf(cause), { cause, mayHaveCommitted: true });
    }
  }
}

function responseOf(session: Session | string, sequence: number): SubmitResponse {
  if (typeof session === 'string') throw new Error('the session has expired');
  const outcomes = session.outcomes.get(sequence);
  return outcomes === undefined ? { kind: 'retry' } : { kind: 'applied', outcomes: encodePlain(outcomes) };
}

function queryError({ name }: NamedQuery, cause: unknown): LogError {
  if (cause instanceof LogError) return cause;
  return new LogError('rejected', `query ${describeValue(name)} failed: ${messageOf(cause)}`, { cause });
}

export function serveMachine(service: ClientService, runner: MachineRunner<unknown>): void {
  const sessions = new ClientSessions(service.group, runner);
  service.serve(OPEN_SESSION, (timeoutMs, signal) => sessions.open(timeoutMs, signal));
  service.serve(SUBMIT, (entry, signal) => sessions.submit(entry, signal));
  service.serve(QUERY, async (query, signal) => {
    try {
      return await runner.named.encoded(query.name, decodePlain(query.argument), { stale: query.stale, signal });
    } catch (cause) {
      throw queryError(query, cause);
    }
  });
  service.serveStream(WATCH, async function* (query, signal) {
    try {
      yield* runner.named.changes(query.name, decodePlain(query.argument), signal);
    } catch (cause) {
      throw queryError(query, cause);
    }
  });
}
