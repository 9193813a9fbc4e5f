/**
 * Options that clients set and this node accepted without honouring, because a refusal would break existing programs.
 * Each is logged once and listed by `flotilla doctor` until a day after its last use.
 */
import { limitedLog, longNow } from '../platform/ports/index.ts';
import type { Clock, LogSink } from '../platform/ports/index.ts';

/** Holds names only. An option's value may be a secret, so it belongs in none of these fields. */
export interface IgnoredOption {
  readonly protocol: string;
  /** As the client spells it, such as `x-queue-mode`. */
  readonly option: string;
  /** What it was set on, such as `queue 'jobs'`. */
  readonly resource: string;
  /** What happens instead, such as `messages are delivered in order of arrival`. */
  readonly effect: string;
}

export interface IgnoredOptionUses extends Omit<IgnoredOption, 'resource'> {
  /** The latest few. */
  readonly resources: readonly string[];
}

interface Entry extends Omit<IgnoredOption, 'resource'> {
  /** The time of the last use on each resource, oldest first. */
  readonly uses: Map<string, number>;
}

const KEPT_MS = 24 * 3_600_000;
const OPTIONS_MAX = 100;
const RESOURCES_MAX = 20;
const CHARACTERS_MAX = 300;

function shortened(text: string): string {
  return text.length > CHARACTERS_MAX ? `${text.slice(0, CHARACTERS_MAX)}...` : text;
}

/** Moves `key` to the end of `map`, and evicts the first key beyond `limit`. */
function touch<Value>(map: Map<string, Value>, key: string, value: Value, limit: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > limit) map.delete(map.keys().next().value ?? key);
}

export class IgnoredOptions {
  readonly #clock: Clock;
  readonly #log: Pick<LogSink, 'log'>;
  readonly #entries = new Map<string, Entry>();

  constructor({ clock, log }: { readonly clock: Clock; readonly log: LogSink }) {
    this.#clock = clock;
    this.#log = limitedLog(log, clock);
  }

  report(ignored: IgnoredOption): void {
    const { protocol } = ignored;
    const option = shortened(ignored.option);
    const resource = shortened(ignored.resource);
    const effect = shortened(ignored.effect);
    const key = `${protocol}\0${option}\0${effect}`;
    const entry = this.#entries.get(key) ?? { protocol, option, effect, uses: new Map<string, number>() };
    const now = longNow(this.#clock);
    if (now - (entry.uses.get(resource) ?? -Infinity) >= KEPT_MS)
      this.#log.log('warn', 'option is ignored', { protocol, option, resource, effect });
    touch(entry.uses, resource, now, RESOURCES_MAX);
    touch(this.#entries, key, entry, OPTIONS_MAX);
  }

  list(): readonly IgnoredOptionUses[] {
    const since = longNow(this.#clock) - KEPT_MS;
    return [...this.#entries.values()].flatMap(({ uses, ...option }) => {
      const resources = [...uses].filter(([, at]) => at > since).map(([resource]) => resource);
      return resources.length === 0 ? [] : [{ ...option, resources }];
    });
  }
}
