/**
 * Messages that wait for a lane or for a route. They are parked in the queue index, so a backlog of any length costs one note.
 * Messages that are owed to the same lanes share a backlog, which is read only while one of those lanes has room.
 */
import type { Subscription, SubscriptionState } from '../engine/index.ts';
import type { PartitionRef } from '../service/index.ts';
import { intentKey } from './intent.ts';

export interface Owed {
  /** Empty: the message has no route. */
  readonly lanes: readonly PartitionRef[];
  /** Another target has its copy, so only `lanes` are left. Otherwise the message is routed again when it is read. */
  readonly copied: boolean;
  /** Another target refused it, so it ends buried. */
  readonly refused: boolean;
}

interface Backlog {
  readonly id: number;
  readonly owed: Owed;
  readonly note: string;
  readonly laneKeys: readonly string[];
  /** Where reading continues. */
  from: number;
}

const PREFIX = 'backlog/';
/** Higher marks are positions of messages that are not parked. */
const ID_END = 2 ** 32;
/** Thousands of different sets of stalled lanes exhaust it. Messages then wait unparked, up to the limit in fan-outs.ts. */
const NOTE_BYTES_MAX = 1 << 20;

export const NO_ROUTE: Owed = { lanes: [], copied: false, refused: false };

export function hasBacklog({ notes }: Subscription): boolean {
  for (const key of notes.keys()) if (key.startsWith(PREFIX)) return true;
  return false;
}

function noteOf({ lanes, copied, refused }: Owed): string {
  const refs = lanes.map(({ topicId, partition }) => `${topicId}/${partition}`);
  return `${Number(copied)} ${Number(refused)} ${refs.sort().join(' ')}`.trimEnd();
}

/** For a log with gaps, whose notes may be lost or outdated: these have every parked message routed again. */
export function* reroutingNotes(
  state: SubscriptionState,
): Generator<{ readonly key: string; readonly value: Uint8Array }> {
  for (
    let run = state.first('forwarding');
    run !== null && run.mark < ID_END;
    run = state.first('forwarding', run.mark + 1)
  )
    yield { key: `${PREFIX}${run.mark}`, value: Buffer.from(noteOf(NO_ROUTE)) };
}

function owedOf(note: string): Owed {
  const [copied, refused, ...refs] = note.split(' ');
  const lanes = refs.map((ref) => {
    const [topicId = '', partition] = ref.split('/');
    return { topicId, partition: Number(partition) };
  });
  return { lanes, copied: copied === '1', refused: refused === '1' };
}

export class Backlogs {
  readonly #subscription: Subscription;
  readonly #byId = new Map<number, Backlog>();
  readonly #byNote = new Map<string, Backlog>();
  /** Those that are not read to their end, least recently read first. */
  readonly #unread = new Set<Backlog>();
  /** How many of them each lane has. */
  readonly #unreadByLane = new Map<string, number>();
  #noteBytes = 0;

  constructor(subscription: Subscription) {
    this.#subscription = subscription;
    for (const [key, note] of subscription.notes)
      if (key.startsWith(PREFIX)) this.#add(Number(key.slice(PREFIX.length)), Buffer.from(note).toString());
  }

  /** Null unless the message is parked. */
  owed(offset: number): Owed | null {
    return this.#of(offset)?.owed ?? null;
  }

  /** Whether a new message for this lane would overtake parked ones. */
  hasUnread(laneKey: string): boolean {
    return this.#unreadByLane.has(laneKey);
  }

  /** False if that needs another note and there is no room for it. */
  park(offset: number, owed: Owed): boolean {
    // It has been purged.
    if (this.#subscription.info(offset) === null) return true;
    const note = noteOf(owed);
    const backlog = this.#byNote.get(note) ?? this.#create(note);
    if (backlog === null) return false;
    this.moving([offset], () => this.#subscription.park(offset, backlog.id));
    if (owed.lanes.length > 0) this.#readFrom(backlog, offset);
    return true;
  }

  /** Runs `move`, which may take these messages out of their backlogs, and deletes the backlogs that it empties. */
  moving(offsets: readonly number[], move: () => void): void {
    const left = this.#byId.size === 0 ? [] : new Set(offsets.flatMap((offset) => this.#of(offset) ?? []));
    move();
    for (const backlog of left) if (this.#subscription.parked(backlog.id, 0, 1).length === 0) this.#delete(backlog);
  }

  /** Deletes the backlogs that a purge has emptied. */
  dropEmpty(): void {
    for (const backlog of this.#byId.values())
      if (this.#subscription.parked(backlog.id, 0, 1).length === 0) this.#delete(backlog);
  }

  /** Reads backlogs again from their start: those of messages without a route, or the others. */
  rewind(which: 'unrouted' | 'routed'): void {
    for (const backlog of this.#byId.values())
      if ((backlog.owed.lanes.length === 0) === (which === 'unrouted')) this.#readFrom(backlog, 0);
  }

  /** The next offsets of one backlog. `room` says how many messages these lanes want. */
  next(room: (laneKeys: readonly string[]) => number): readonly number[] {
    for (const backlog of this.#unread) {
      const count = room(backlog.laneKeys);
      if (count === 0) continue;
      const offsets = this.#subscription.parked(backlog.id, backlog.from, count);
      this.#stopReading(backlog);
      const last = offsets.at(-1);
      if (last === undefined) continue;
      if (offsets.length === count) this.#readFrom(backlog, last + 1);
      return offsets;
    }
    return [];
  }

  #of(offset: number): Backlog | undefined {
    return this.#byId.size === 0 ? undefined : this.#byId.get(this.#subscription.backlogOf(offset) ?? 0);
  }

  #readFrom(backlog: Backlog, offset: number): void {
    backlog.from = Math.min(backlog.from, offset);
    if (this.#unread.has(backlog)) return;
    this.#unread.add(backlog);
    for (const key of backlog.laneKeys) this.#unreadByLane.set(key, (this.#unreadByLane.get(key) ?? 0) + 1);
  }

  #stopReading(backlog: Backlog): void {
    backlog.from = Infinity;
    if (!this.#unread.delete(backlog)) return;
    for (const key of backlog.laneKeys) {
      const count = (this.#unreadByLane.get(key) ?? 1) - 1;
      if (count === 0) this.#unreadByLane.delete(key);
      else this.#unreadByLane.set(key, count);
    }
  }

  #create(note: string): Backlog | null {
    if (this.#noteBytes + note.length > NOTE_BYTES_MAX) return null;
    let id = 1;
    while (this.#byId.has(id)) id += 1;
    this.#subscription.putNote(`${PREFIX}${id}`, Buffer.from(note));
    const backlog = this.#add(id, note);
    this.#stopReading(backlog);
    return backlog;
  }

  #add(id: number, note: string): Backlog {
    const owed = owedOf(note);
    const backlog = { id, owed, note, laneKeys: owed.lanes.map(intentKey), from: Infinity };
    this.#byId.set(id, backlog);
    this.#byNote.set(note, backlog);
    this.#noteBytes += note.length;
    this.#readFrom(backlog, 0);
    return backlog;
  }

  #delete(backlog: Backlog): void {
    this.#stopReading(backlog);
    this.#byId.delete(backlog.id);
    this.#byNote.delete(backlog.note);
    this.#noteBytes -= backlog.note.length;
    this.#subscription.putNote(`${PREFIX}${backlog.id}`, null);
  }
}
