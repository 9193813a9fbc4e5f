/**
 * The progress of messages that an exchange forwards to any number of topics. A message is finished once every topic has its copy.
 * Until then a note records each copy, and commits with the deletion of its intent, so a later leader sends only the missing ones.
 */
import type { Subscription } from '../index.ts';

interface Progress {
  /** Target ids that lack a copy. Null: not routed in this term yet. */
  missing: Set<string> | null;
  readonly inLane: Set<string>;
  /** Those with a note. */
  readonly done: Set<string>;
  refused: boolean;
  /** Its share of the limit on notes. */
  reserved: number;
}

export type FanOutResult = 'forwarded' | 'refused';

const PREFIX = 'copied/';
/** About 1 MiB of notes. */
const NOTES_MAX = 20_000;

export class FanOuts {
  readonly #subscription: Subscription;
  readonly #open = new Map<number, Progress>();
  #reserved = 0;
  #blocked = false;

  constructor(subscription: Subscription) {
    this.#subscription = subscription;
    for (const [key, note] of subscription.notes) {
      if (!key.startsWith(PREFIX)) continue;
      const [, offset, target = ''] = key.split('/');
      const progress = this.#progressOf(Number(offset));
      progress.done.add(target);
      progress.refused ||= note[0] === 1;
      this.#reserve(progress, progress.done.size);
    }
  }

  has(offset: number): boolean {
    return this.#open.has(offset);
  }

  /** An inherited intent holds the message. */
  resume(offset: number, target: string): void {
    this.#progressOf(offset).inLane.add(target);
  }

  /** Returns the targets to send to now. Null: too many messages are under way; see `unblock`. */
  begin(offset: number, targets: readonly string[]): readonly string[] | null {
    if (targets.length > 1 && !this.#open.has(offset)) {
      this.#blocked ||= this.#reserved + targets.length > NOTES_MAX;
      if (this.#blocked) return null;
    }
    const progress = this.#progressOf(offset);
    const missing = targets.filter((target) => !progress.done.has(target));
    const fresh = missing.filter((target) => !progress.inLane.has(target));
    progress.missing = new Set(missing);
    for (const target of fresh) progress.inLane.add(target);
    if (targets.length > 1) this.#reserve(progress, targets.length);
    return fresh;
  }

  /** True once after `begin` refused a message, when there is room again. */
  unblock(): boolean {
    const hasRoom = this.#blocked && this.#reserved <= NOTES_MAX / 2;
    if (hasRoom) this.#blocked = false;
    return hasRoom;
  }

  /** The lane gave the message back. */
  postpone(offset: number, target: string): void {
    const progress = this.#open.get(offset);
    progress?.inLane.delete(target);
    if (progress?.inLane.size === 0 && progress.done.size === 0) this.forget(offset);
  }

  finish(offset: number, target: string, refused: boolean): void {
    const progress = this.#progressOf(offset);
    progress.inLane.delete(target);
    progress.missing?.delete(target);
    progress.refused ||= refused;
    if (this.result(offset) !== null) return;
    progress.done.add(target);
    this.#subscription.putNote(`${PREFIX}${offset}/${target}`, Uint8Array.of(Number(refused)));
  }

  /** Null while a copy is missing. */
  result(offset: number): FanOutResult | null {
    const progress = this.#open.get(offset);
    if (progress?.missing?.size !== 0 || progress.inLane.size > 0) return null;
    return progress.refused ? 'refused' : 'forwarded';
  }

  /** Call in the same synchronous block that settles the message. */
  forget(offset: number): void {
    const progress = this.#open.get(offset);
    if (progress === undefined) return;
    for (const target of progress.done) this.#subscription.putNote(`${PREFIX}${offset}/${target}`, null);
    this.#reserve(progress, 0);
    this.#open.delete(offset);
  }

  #reserve(progress: Progress, notes: number): void {
    this.#reserved += notes - progress.reserved;
    progress.reserved = notes;
  }

  #progressOf(offset: number): Progress {
    const progress = this.#open.get(offset) ?? {
      missing: null,
      inLane: new Set(),
      done: new Set(),
      refused: false,
      reserved: 0,
    };
    this.#open.set(offset, progress);
    return progress;
  }
}
