/** The options of one client's queues. Several modules may register a queue, and a default yields to each of them. */
import { invalid } from '../api/arguments.ts';
import type { Client, Queue, QueueOptions } from '../connect.ts';
import { pause } from './pause.ts';

/** A factory of options may itself depend on the queue, so the wait for it has to end. */
const REGISTRATION_WAIT_MS = 30_000;

function without<Options extends object>(options: Options, names: readonly string[]): Options {
  const kept = Object.entries(options).filter(([name, value]) => value !== undefined && !names.includes(name));
  return Object.fromEntries(kept) as Options;
}

function overlaid(base: QueueOptions, top: QueueOptions): QueueOptions {
  // These two exclude each other.
  const kept = without(base, 'retry' in top || 'backoff' in top ? ['retry', 'backoff'] : []);
  return { ...kept, ...top, ...(base.config && top.config && { config: { ...base.config, ...top.config } }) };
}

export class QueueDeclarations {
  readonly #defaults: QueueOptions;
  readonly #registered = new Map<string, QueueOptions[]>();
  readonly #onRegistered = new Set<() => void>();
  /** The calls for one queue take turns, so that an early default cannot overwrite a later option. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();

  constructor(defaults: QueueOptions) {
    if (typeof defaults !== 'object' || defaults === null) throw invalid('defaultQueueOptions', 'an object', defaults);
    this.#defaults = defaults;
  }

  register(name: string, options: QueueOptions): void {
    if (typeof options !== 'object' || options === null) throw invalid('the options of a queue', 'an object', options);
    this.#registered.set(name, [...(this.#registered.get(name) ?? []), without(options, [])]);
    for (const check of this.#onRegistered) check();
  }

  /**
   * Declares the queue with the options of all its registrations, because only the first call can create it.
   * @param expected the number of modules that register it. No default applies until all of them have their options.
   */
  async open(client: Client, name: string, own: QueueOptions, expected = 0): Promise<Queue> {
    const isComplete = (): boolean => (this.#registered.get(name)?.length ?? 0) >= expected;
    if (!isComplete()) await this.#until(client, isComplete);
    const opened = Promise.allSettled([this.#lastCalls.get(name)]).then(() => {
      const layers = [...(this.#registered.get(name) ?? []), without(own, [])];
      const defaults = isComplete() ? without(this.#defaults, []) : {};
      return client.queue(
        name,
        layers.reduce((base, top) => overlaid(base, top), defaults),
      );
    });
    this.#lastCalls.set(name, opened);
    return opened;
  }

  async #until(client: Client, holds: () => boolean): Promise<void> {
    const wait = pause(client, REGISTRATION_WAIT_MS);
    const check = (): void => (holds() ? wait.end() : undefined);
    this.#onRegistered.add(check);
    await wait.over;
    this.#onRegistered.delete(check);
  }
}
