/** Reads and checks the JSON body of one action. Each error names the field and what it allows. */
import { durationOrNull, millisecondsOrNull } from '../../../src/platform/units/index.ts';
import { CLIENTS } from '../links.ts';

/** A request that cannot be carried out. The message is for the user. */
export class FaultError extends Error {
  override readonly name = 'FaultError';
  /** The HTTP status: 400 invalid, 404 unknown, 409 not in this state, 503 timed out. */
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const TEXT_MAX = 255;

export class Parameters {
  readonly #body: Readonly<Record<string, unknown>>;
  readonly #ids: readonly number[];

  constructor(body: unknown, allowed: readonly string[], ids: readonly number[]) {
    if (typeof body !== 'object' || body === null || Array.isArray(body))
      throw new FaultError(400, 'the body must be a JSON object');
    const unknown = Object.keys(body).find((name) => !allowed.includes(name));
    if (unknown !== undefined)
      throw new FaultError(400, `unknown field ${shown(unknown)}; the fields are: ${allowed.join(', ') || 'none'}`);
    this.#body = body as Record<string, unknown>;
    this.#ids = ids;
  }

  has(name: string): boolean {
    return this.#body[name] !== undefined;
  }

  is(name: string, value: unknown): boolean {
    return this.#body[name] === value;
  }

  /** One id, a list of ids, or `all`. */
  nodes(name: string): readonly number[] {
    const value = this.#body[name];
    if (value === 'all') return this.#ids;
    const list: readonly unknown[] = Array.isArray(value) ? value : [value];
    if (list.length === 0 || list.some((id) => typeof id !== 'number'))
      return this.#invalid(name, 'a node id, a list of node ids or "all"');
    const unknown = list.find((id) => !this.#ids.includes(id as number));
    if (unknown !== undefined)
      throw new FaultError(404, `there is no node ${shown(unknown)}; the nodes are ${this.#ids.join(', ')}`);
    return [...new Set(list as readonly number[])];
  }

  /** The ends of a link: nodes, or `clients`. */
  ends(name: string): readonly number[] {
    return this.is(name, 'clients') ? [CLIENTS] : this.nodes(name);
  }

  integer(name: string, least: number, most: number, fallback?: number): number {
    const value = this.#body[name] ?? fallback;
    const fits = typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most;
    return fits ? value : this.#invalid(name, `an integer from ${least} to ${most}`);
  }

  /** An HTTP error status, as a number or as text. */
  status(name: string): number {
    const text = JSON.stringify(this.#body[name] ?? null).replaceAll('"', '');
    return /^[45]\d\d$/.test(text) ? Number(text) : this.#invalid(name, 'an HTTP status from 400 to 599');
  }

  /** Milliseconds, from a number or a text such as `7d`. */
  duration(name: string, most: string, fallback?: number): number {
    const given = this.#body[name] ?? fallback;
    const value = typeof given === 'string' ? millisecondsOrNull(given) : given;
    const fits = typeof value === 'number' && value >= 0 && value <= (durationOrNull(most) ?? 0);
    return fits
      ? Math.round(value)
      : this.#invalid(name, `milliseconds or a duration such as "30s", from 0 to ${most}`);
  }

  flag(name: string, fallback = false): boolean {
    const value = this.#body[name] ?? fallback;
    return typeof value === 'boolean' ? value : this.#invalid(name, 'true or false');
  }

  text(name: string): string {
    const value = this.#body[name];
    const fits = typeof value === 'string' && value !== '' && value.length <= TEXT_MAX;
    return fits ? value : this.#invalid(name, `a string of 1 to ${TEXT_MAX} characters`);
  }

  /** The first choice is the default. */
  choice<const Choice extends string>(name: string, choices: readonly Choice[]): Choice {
    const value = this.#body[name] ?? choices[0];
    return choices.find((each) => each === value) ?? this.#invalid(name, `one of ${choices.join(', ')}`);
  }

  configs(name: string): Readonly<Record<string, string>> {
    const value = this.#body[name] ?? {};
    const entries = typeof value === 'object' && !Array.isArray(value) ? Object.entries(value) : null;
    if (entries === null || entries.some(([, each]) => typeof each === 'object'))
      return this.#invalid(name, 'an object of strings, numbers and booleans');
    return Object.fromEntries(entries.map(([key, each]) => [key, String(each)]));
  }

  #invalid(name: string, wanted: string): never {
    const value = this.#body[name];
    throw new FaultError(400, `${name} ${value === undefined ? 'is missing' : `is ${shown(value)}`}; use ${wanted}`);
  }
}

export function shown(value: unknown): string {
  return JSON.stringify(value).slice(0, 80);
}
