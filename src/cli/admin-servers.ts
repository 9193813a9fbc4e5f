/**
 * Asking the admin servers of nodes, some of which may be silent: stopped, frozen, or behind a firewall.
 *
 * ```
 *  getOrNull    that one, when it answers in time; at once null when it was silent lately
 *  first        several that could all answer: the next when one is silent for a while
 * ```
 */
import { hedge, HEDGE_MS, Silences } from '../client/index.ts';
import type { Clock } from '../platform/ports/index.ts';
import { millis } from '../../raft/index.ts';
import { CliError, EXIT } from './exit-code.ts';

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

/** For a node that the cluster counts on. It may be busy or far away, and calling it silent changes verdicts and exit codes. */
const SERVING_WAIT_MS = 5000;
/** For a fenced node, whose silence is no news. */
const FENCED_WAIT_MS = 700;
/** A connection attempt that fails later than this was not refused: the host is off, or drops packets. */
const REFUSAL_MS = 2500;

export interface AdminAnswer {
  readonly address: string;
  readonly answer: unknown;
}

export class AdminServers {
  readonly #get: AskAdmin;
  readonly #clock: Clock;
  readonly #servingWaitMs: number;
  /** Those that missed a short wait. */
  readonly #slow: Silences;
  /** Those that missed the long one. */
  readonly #silent: Silences;
  #fenced: ReadonlySet<string> = new Set();
  readonly #denials = new Map<string, string>();

  constructor(get: AskAdmin, clock: Clock, timeoutMs: number) {
    this.#get = get;
    this.#clock = clock;
    this.#servingWaitMs = Math.min(SERVING_WAIT_MS, timeoutMs);
    this.#slow = new Silences(clock);
    this.#silent = new Silences(clock);
  }

  setBrokers(brokers: readonly { readonly admin: string; readonly fenced: boolean }[]): void {
    this.#fenced = new Set(brokers.filter(({ fenced }) => fenced).map(({ admin }) => admin));
  }

  /** It was asked lately and did not answer; one that refused is not silent. */
  isSilent(address: string): boolean {
    return (this.#fenced.has(address) ? this.#slow : this.#silent).has(address);
  }

  /** Why it denied the latest request. Null if it did not. */
  denialOf(address: string): string | null {
    return this.#denials.get(address) ?? null;
  }

  /** Null when the node cannot be asked, or does not answer in time. */
  getOrNull(address: string, path: string): Promise<unknown> {
    this.#denials.delete(address);
    if (this.isSilent(address)) return Promise.resolve(null);
    const [isFenced, askedAt] = [this.#fenced.has(address), this.#clock.now()];
    return new Promise((resolve, reject) => {
      let isWaiting = true;
      const finish = (answer: unknown, isSilent: boolean): void => {
        if (!isWaiting) return;
        isWaiting = false;
        timer.cancel();
        if (isSilent) this.#slow.note(address);
        if (isSilent && !isFenced) this.#silent.note(address);
        resolve(answer);
      };
      const timer = this.#clock.setTimer(millis(isFenced ? FENCED_WAIT_MS : this.#servingWaitMs), () =>
        finish(null, true),
      );
      this.#ask(address, path).then(
        (answer) => finish(answer, false),
        (error: unknown) => {
          timer.cancel();
          if (!(error instanceof CliError)) return reject(error);
          if (error.exitCode === EXIT.denied) this.#denials.set(address, error.message);
          finish(null, error.exitCode === EXIT.unreachable && this.#clock.now() - askedAt > REFUSAL_MS);
        },
      );
    });
  }

  /** Rejects with the first failure when all fail; null: there was nobody to ask. A response fails if `check` rejects. */
  async first(
    addresses: readonly string[],
    path: string,
    check?: (found: AdminAnswer) => Promise<void>,
  ): Promise<AdminAnswer | null> {
    const order = this.#slow.last(addresses, (address) => address);
    const ask = async (address: string): Promise<AdminAnswer> => {
      const found = { address, answer: await this.#ask(address, path) };
      await check?.(found);
      return found;
    };
    const hedged = await hedge(order, ask, {
      clock: this.#clock,
      patienceMs: HEDGE_MS,
      isFinal: (error) => !(error instanceof CliError),
    });
    if (hedged.kind === 'answered') {
      for (const address of hedged.silent) this.#slow.note(address);
      return hedged.answer;
    }
    const failure = hedged.failures.find((error) => error instanceof CliError);
    if (failure === undefined) return null;
    throw failure;
  }

  async #ask(address: string, path: string): Promise<unknown> {
    const answer = await this.#get(address, path);
    this.#slow.end(address);
    this.#silent.end(address);
    return answer;
  }
}
