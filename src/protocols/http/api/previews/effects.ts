/** Collects what a change would do, within a time limit. A part that cannot be computed is reported, and fails nothing. */
import type { Static } from 'typebox';
import { millis } from '../../../../../raft/index.ts';
import { ClientError } from '../../../../client/index.ts';
import { queueLabel } from '../../../../operations/index.ts';
import { ApiError } from '../api-error.ts';
import type { ApiCall } from '../endpoint.ts';
import { namesOf, untilAdmitted } from '../queue-calls.ts';
import type { Effect, Preview } from '../schemas/index.ts';

type EffectKind = Static<typeof Effect>['kind'];

const EFFECTS_MAX = 100;
const UNKNOWN_MAX = 10;
const AT_ONCE = 16;
/** No further item is started after this long, and the response does not wait beyond the second limit. */
const START_MS = 2500;
const RESPOND_MS = millis(4000);

export const HIDDEN_QUEUE = 'a queue that you may not describe';

export const grouped = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',');

export function counted(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`;
}

export class Effects {
  readonly call: ApiCall;
  readonly #found: Static<typeof Effect>[] = [];
  readonly #unknown = new Set<string>();
  readonly #running = new Set<{ readonly what: string }>();
  readonly #startedAt: number;
  /** The response has left, so no further work begins. */
  #isOver = false;

  private constructor(call: ApiCall) {
    this.call = call;
    this.#startedAt = call.node.options.ports.clock.now();
  }

  /** An error that `work` throws outside of a {@link part} is the response: the change would be refused. */
  static async of(call: ApiCall, work: (effects: Effects) => Promise<unknown>): Promise<Static<typeof Preview>> {
    await untilAdmitted(call, [['request_rate', 1]]);
    const effects = new Effects(call);
    const late = Promise.withResolvers<void>();
    const timer = call.node.options.ports.clock.setTimer(RESPOND_MS, () => {
      const pending = effects.#running.size === 0 ? [{ what: 'the effects' }] : effects.#running;
      for (const { what } of pending) effects.unknown(what, 'no response in time');
      late.resolve();
    });
    await Promise.race([work(effects), late.promise]).finally(() => {
      timer.cancel();
      effects.#isOver = true;
    });
    return effects.#preview();
  }

  get #isLate(): boolean {
    return this.call.node.options.ports.clock.now() - this.#startedAt > START_MS;
  }

  mayDescribe(topic: string): boolean {
    return this.call.allows('describe', 'topic', topic);
  }

  /** Every text names a topic through this. */
  label(topic: string): string {
    return this.mayDescribe(topic) ? queueLabel(namesOf(this.call, topic)) : HIDDEN_QUEUE;
  }

  /** What the change is for. */
  direct(kind: EffectKind, topic: string | null, count: number | null, text: string): void {
    this.#add({ kind, text, count, topic, indirect: false });
  }

  /** What its caller may not expect. */
  indirect(kind: EffectKind, topic: string | null, count: number | null, text: string): void {
    this.#add({ kind, text, count, topic, indirect: true });
  }

  unknown(what: string, why: string): void {
    this.#unknown.add(`${what}: ${why}`);
  }

  /** @param topic the one that it reads. An error may name it, so its text is left out if the caller may not describe it. */
  async part(what: string, topic: string | null, work: () => Promise<void>): Promise<void> {
    if (this.#isOver) return;
    const running = { what };
    this.#running.add(running);
    try {
      await work();
    } catch (error) {
      if (!(error instanceof ClientError || error instanceof ApiError)) throw error;
      this.unknown(what, topic === null || this.mayDescribe(topic) ? error.message : 'it could not be read');
    } finally {
      this.#running.delete(running);
    }
  }

  /** Works on a few at a time, and reports those for which no time was left. */
  async each<Item>(
    noun: string,
    items: readonly Item[],
    work: (item: Item) => Promise<void>,
    atOnce = AT_ONCE,
  ): Promise<void> {
    let next = 0;
    const worker = async (): Promise<void> => {
      while (!this.#isOver && next < items.length && (next < AT_ONCE || !this.#isLate))
        await work(items[next++] as Item);
    };
    await Promise.all(Array.from({ length: atOnce }, worker));
    if (next < items.length) this.unknown(counted(items.length - next, `more ${noun}`), 'too many to examine in time');
  }

  #add(effect: Static<typeof Effect>): void {
    const { topic } = effect;
    this.#found.push(topic === null || this.mayDescribe(topic) ? effect : { ...effect, topic: null });
  }

  #preview(): Static<typeof Preview> {
    const unknown = [...this.#unknown].slice(0, UNKNOWN_MAX);
    if (this.#unknown.size > UNKNOWN_MAX) unknown.push(counted(this.#unknown.size - UNKNOWN_MAX, 'more part'));
    if (this.#found.length > EFFECTS_MAX)
      unknown.push(`${counted(this.#found.length - EFFECTS_MAX, 'more effect')}: too many to list`);
    const sizeOf = ({ count }: Static<typeof Effect>): number => count ?? Number.MAX_SAFE_INTEGER;
    const ranked = this.#found.toSorted(
      (left, right) => Number(right.indirect) - Number(left.indirect) || sizeOf(right) - sizeOf(left),
    );
    const kept = new Set(ranked.slice(0, EFFECTS_MAX));
    const effects = this.#found.filter((effect) => kept.has(effect));
    return { effects: effects.sort((left, right) => Number(left.indirect) - Number(right.indirect)), unknown };
  }
}
