/**
 * The listeners of a subscription at its leader: serves their reads, and keeps the log that they have yet to read.
 *
 * Each listener has a note, so a new leader knows whom to wait for. Their cursors are not replicated.
 */
import { millis } from '../../../../raft/index.ts';
import type { Clock } from '../../../../storage/index.ts';
import { EVENT_LIMITS, NO_LABEL, POLL_PREFIX } from '../../../message/index.ts';
import type { EventCursor, EventPage, JobLabel } from '../../../message/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { DeliveryMemory } from './delivery-memory.ts';
import { cursorAt, readEventPage } from './event-page.ts';
import type { SubscriptionEvents } from './events-api.ts';
import type { StoredSubscription } from './partition-state.ts';

const LISTENER_NOTE = 'listener/';
const PRESENT = Uint8Array.of(1);
const SHARED_LISTENER = 'shared-polls';

const listenerOf = (name: string): string => (name.startsWith(POLL_PREFIX) ? SHARED_LISTENER : name);

export interface EventsHost {
  readonly partition: Partition;
  readonly stored: StoredSubscription;
  readonly closed: boolean;
  putNote(key: string, value: Uint8Array | null): void;
  commit(): Promise<boolean>;
  labels(offsets: readonly number[]): Promise<readonly JobLabel[]>;
}

interface Listener {
  /** It has read the log below this offset. */
  offset: number;
  seenAt: number;
  /** By the caller's name, oldest first. Only the shared listener has more than one. */
  readonly waits: Map<string, () => void>;
}

function wakeAll({ waits }: Listener): void {
  for (const wake of waits.values()) wake();
}

/** The page ends where the labels do, unless there are none at all. */
function withLabels({ gap, events: all, cursor }: EventPage, labels: readonly JobLabel[]): EventPage {
  const events = all.slice(0, labels.length || all.length).map((event, at) => {
    const label = labels[at] ?? NO_LABEL;
    return label === NO_LABEL ? event : { ...event, label };
  });
  return { gap, events, cursor: events.length < all.length ? (events.at(-1)?.cursor ?? cursor) : cursor };
}

export class LedEvents implements SubscriptionEvents {
  readonly #host: EventsHost;
  readonly #clock: Clock;
  readonly #memory: DeliveryMemory;
  readonly #listeners = new Map<string, Listener>();
  /** No listener holds the log below `floor`. It moves to `next`, the high watermark at `since`, one hold time later. */
  #bound = { floor: 0, next: 0, since: -Infinity };
  /** The jobs whose records are below `end` have all their events below `eventsEnd`. */
  #finished = { end: 0, eventsEnd: 0 };

  constructor(host: EventsHost, { clock, memory }: { readonly clock: Clock; readonly memory: DeliveryMemory }) {
    this.#host = host;
    this.#clock = clock;
    this.#memory = memory;
    for (const key of host.stored.notes.keys())
      if (key.startsWith(LISTENER_NOTE))
        this.#listeners.set(key.slice(LISTENER_NOTE.length), { offset: 0, seenAt: clock.now(), waits: new Map() });
  }

  /** The log start must not pass this offset. It also forgets the listeners that have gone. */
  neededFrom(): number {
    if (this.#listeners.size === 0) return Infinity;
    const now = this.#clock.now();
    this.#expire(now);
    this.#moveBound(now);
    let lowest = Infinity;
    for (const { offset } of this.#listeners.values()) lowest = Math.min(lowest, offset);
    return Math.max(lowest, this.#bound.floor);
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /**
   * How far the log start may move, if no unfinished job has its record below `end` and every change is appended. An event takes its
   * label from the record of its job, which is older.
   */
  labelledBelow(end: number): number {
    const { localStart, logEnd } = this.#host.partition;
    if (this.#finished.end <= localStart) this.#finished = { end, eventsEnd: logEnd };
    const neededFrom = this.neededFrom();
    if (neededFrom >= logEnd) return end;
    return neededFrom >= this.#finished.eventsEnd ? Math.min(end, this.#finished.end) : localStart;
  }

  async start(name: string): Promise<EventPage | 'too-many' | null> {
    const host = this.#host;
    if (!this.#register(name, host.partition.highWatermark)) return 'too-many';
    // A new leader's high watermark may be behind what was committed.
    if (!(await host.commit())) return null;
    return { gap: null, events: [], cursor: cursorAt(host, host.partition.highWatermark) };
  }

  async read(name: string, cursor: EventCursor, bytesMax: number): Promise<EventPage | 'too-many' | null> {
    const { partition, stored } = this.#host;
    if (!this.#register(name, cursor[0])) return 'too-many';
    const page = await this.#memory.readLog(
      (logBytesMax) => {
        const source = { partition, stored, wallNow: this.#clock.wallNow() };
        return readEventPage(source, cursor, logBytesMax, Math.min(bytesMax, logBytesMax));
      },
      (read) => read?.bytes ?? 0,
    );
    const labels = await this.#host.labels(page?.events.map(({ offset }) => offset) ?? []);
    return page === null || this.#host.closed ? null : withLabels(page, labels);
  }

  wait(name: string, offset: number, waitMs: number): Promise<void> {
    const { partition } = this.#host;
    const listener = this.#listeners.get(listenerOf(name));
    listener?.waits.get(name)?.();
    if (listener === undefined || this.#host.closed || partition.highWatermark > offset) return Promise.resolve();
    if (listener.waits.size >= EVENT_LIMITS.waits) listener.waits.values().next().value?.();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        partition.unwatch(check);
        listener.waits.delete(name);
        resolve();
      };
      const check = (): void => (partition.highWatermark > offset ? wake() : undefined);
      const timer = this.#clock.setTimer(millis(waitMs), wake);
      partition.watch(check);
      listener.waits.set(name, wake);
    });
  }

  close(): void {
    for (const listener of this.#listeners.values()) wakeAll(listener);
  }

  #register(caller: string, readBelow: number): boolean {
    const name = listenerOf(caller);
    const offset = name === SHARED_LISTENER ? 0 : readBelow;
    const [listeners, seenAt] = [this.#listeners, this.#clock.now()];
    this.#moveBound(seenAt);
    const known = listeners.get(name);
    if (known !== undefined) {
      Object.assign(known, { offset, seenAt });
      return true;
    }
    if (listeners.size >= EVENT_LIMITS.listeners) this.#expire(seenAt);
    if (listeners.size >= EVENT_LIMITS.listeners) return false;
    listeners.set(name, { offset, seenAt, waits: new Map() });
    this.#host.putNote(LISTENER_NOTE + name, PRESENT);
    return true;
  }

  #moveBound(now: number): void {
    if (now - this.#bound.since >= EVENT_LIMITS.holdMs)
      this.#bound = { floor: this.#bound.next, next: this.#host.partition.highWatermark, since: now };
  }

  #expire(now: number): void {
    for (const [name, listener] of this.#listeners) {
      if (now - listener.seenAt < EVENT_LIMITS.holdMs) continue;
      wakeAll(listener);
      this.#listeners.delete(name);
      this.#host.putNote(LISTENER_NOTE + name, null);
    }
  }
}
