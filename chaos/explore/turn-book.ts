/**
 * Every turn that was ever computed: one node in one state, one input.
 *
 *   (state, input) ─known?─▶ what it led to          few different states of one node make many worlds
 *           └─────────────▶ node-turn.ts, noted
 */
import { shareUnchanged } from './copy-core.ts';
import type { LocalState } from './local-state.ts';
import type { NodeDisk } from './node-disk.ts';
import { type Envelope, type Happening, type LocalInput, takeTurn } from './node-turn.ts';
import { Symbols } from './symbols.ts';
import { type Permutation, textOf, timeless } from './fingerprint.ts';

export interface KnownTurn {
  /** Number of the state that it led to. */
  readonly next: number;
  /** Numbers of messages. */
  readonly sent: readonly number[];
  readonly happenings: readonly Happening[];
}

/** Longer than every election timeout's least; ages are told apart by these (fingerprint.ts). */
export const ELECTION = 700;
export const LAG = 10_000;
export const BEAT = 200;

const KINDS: Readonly<Record<LocalInput['kind'], number>> = {
  receive: 0,
  assign: 1,
  connect: 2,
  disconnect: 3,
  suspect: 4,
  pass: 5,
  tick: 6,
  propose: 7,
  stall: 8,
  release: 9,
  crash: 10,
  start: 11,
  restore: 12,
};
const KINDS_MAX = 16;
const NONE: readonly never[] = [];

export class TurnBook {
  readonly locals: Symbols<LocalState>;
  readonly messages: Symbols<Envelope>;
  /** By the number of a state, then by that of an input. */
  readonly #turns: (Map<number, KnownTurn> | undefined)[] = [];
  readonly #restores = new Map<string, number>();

  constructor(names: readonly Permutation[]) {
    this.locals = new Symbols(localText, names);
    this.messages = new Symbols((envelope, renamed) => textOf(timeless(renamed), '', envelope), names);
  }

  turn(local: number, input: LocalInput): KnownTurn {
    while (this.#turns.length <= local) this.#turns.push(undefined);
    const turns = (this.#turns[local] ??= new Map<number, KnownTurn>());
    const key = this.#detailOf(input) * KINDS_MAX + KINDS[input.kind];
    const known = turns.get(key);
    if (known !== undefined) return known;
    const state = this.locals.value(local);
    const { next, sent, happenings } = takeTurn(state, input);
    const made = {
      next: next === state ? local : this.locals.numberOf(next),
      sent: sent.length === 0 ? NONE : sent.map((envelope) => this.messages.numberOf(envelope)),
      happenings: happenings.length === 0 ? NONE : happenings,
    };
    if (next !== state && this.locals.value(made.next) === next) shareUnchanged(next.core, state.core);
    turns.set(key, made);
    return made;
  }

  /** Tells inputs of one kind apart. */
  #detailOf(input: LocalInput): number {
    switch (input.kind) {
      case 'receive':
      case 'assign':
        return input.number;
      case 'connect':
        return input.peer + input.life * 4;
      case 'disconnect':
      case 'suspect':
        return input.peer;
      case 'pass':
        return input.jump;
      case 'tick':
        return input.jump * 2 + Number(input.timeout);
      case 'propose':
        return input.value;
      case 'crash':
        return Number(input.kept);
      case 'stall':
      case 'release':
      case 'start':
        return 0;
      case 'restore': {
        const text = JSON.stringify(input);
        if (!this.#restores.has(text)) this.#restores.set(text, this.#restores.size);
        return this.#restores.get(text) ?? 0;
      }
    }
  }
}

function localText(state: LocalState, names: Permutation): string {
  const { core, life, knownLife, down, memory, disk, unflushed, stalled, timeouts, node } = state;
  const frame = { names, now: core.now, durable: core.persistedSequence, sequence: core.sequence };
  const parts = { core, node, hardState: disk.hardState, opened: [memory.opened, disk.opened], unflushed };
  const flags = `${life} ${knownLife} ${down} ${stalled} ${timeouts}`;
  return `${textOf(frame, '', parts)}${flags} ${logText(memory)} ${logText(disk)}`;
}

function logText({ batches }: NodeDisk): string {
  return batches.map(({ position, value }) => `${position.term}:${value}`).join();
}
