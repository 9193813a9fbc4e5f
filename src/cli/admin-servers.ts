/**
 * Asking the admin servers of nodes, some of which may be silent: stopped, frozen, or behind a firewall.
 *
 * ```
 *  getOrNull    that one, when it answers in a moment; at once null when it was silent lately
 *  first        several that could all answer: the next when one is silent for a while
 * ```
 */
import { hedge, HEDGE_MS, Silences } from '../client/index.ts';
import type { Clock } from '../platform/ports/index.ts';
import { millis } from '../../raft/index.ts';
import { CliError } from './exit-code.ts';

export interface AdminRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly json?: string | undefined;
  /** What an operator confirms by it. */
  readonly confirm?: string | undefined;
}

/** Asks an admin server, by default with GET. Any status but 200 is a {@link CliError} whose cause is the response. */
export type AskAdmin = (address: string, path: string, request?: AdminRequest) => Promise<unknown>;

export type ApiQuery = Readonly<Record<string, string | number | boolean | undefined>>;

export function apiPath(segments: readonly string[], query: ApiQuery = {}): string {
  const given = Object.entries(query).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${encodeURIComponent(value)}`],
  );
  return `/api/v1/${segments.map(encodeURIComponent).join('/')}${given.length === 0 ? '' : `?${given.join('&')}`}`;
}

/** A node that lives answers within this even from another continent, and a command still ends within a second. */
const ANSWER_MS = millis(700);

export class AdminServers {
  readonly #get: AskAdmin;
  readonly #clock: Clock;
  readonly #silences: Silences;

  constructor(get: AskAdmin, clock: Clock) {
    this.#get = get;
    this.#clock = clock;
    this.#silences = new Silences(clock);
  }

  /** It was asked lately and did not answer; one that refused is not silent. */
  isSilent(address: string): boolean {
    return this.#silences.has(address);
  }

  /** Null when the node cannot be asked, or does not answer in a moment. */
  getOrNull(address: string, path: string): Promise<unknown> {
    if (this.isSilent(address)) return Promise.resolve(null);
    return new Promise((resolve, reject) => {
      const timer = this.#clock.setTimer(ANSWER_MS, () => {
        this.#silences.note(address);
        resolve(null);
      });
      this.#ask(address, path).then(
        (answer) => {
          timer.cancel();
          resolve(answer);
        },
        (error: unknown) => {
          timer.cancel();
          if (error instanceof CliError) resolve(null);
          else reject(error);
        },
      );
    });
  }

  /** Rejects with the first failure when all fail; null: there was nobody to ask. */
  async first(addresses: readonly string[], path: string): Promise<unknown> {
    const order = this.#silences.last(addresses, (address) => address);
    const hedged = await hedge(order, (address) => this.#ask(address, path), {
      clock: this.#clock,
      patienceMs: HEDGE_MS,
      isFinal: (error) => !(error instanceof CliError),
    });
    if (hedged.kind === 'answered') {
      for (const address of hedged.silent) this.#silences.note(address);
      return hedged.answer;
    }
    const failure = hedged.failures.find((error) => error instanceof CliError);
    if (failure === undefined) return null;
    throw failure;
  }

  async #ask(address: string, path: string): Promise<unknown> {
    const answer = await this.#get(address, path);
    this.#silences.end(address);
    return answer;
  }
}
