/**
 * A world as fifteen numbers, and the elementary changes to it. Moves are built from these (`make-move.ts`).
 *
 *   [ node 1..3 | six connections | unapplied assignments of node 1..3 | ghost | controller | budget left ]
 *
 * Each number names a value that is kept once (`symbols.ts`). A turn of one node on one input is computed once, however many
 * worlds it happens in, so exploring is mostly looking up.
 *
 * - Connections are streams: messages arrive in order (or, when asked, in any), and are lost when the connection breaks. A late
 *   message is one that is not delivered yet.
 * - A reply that changes nothing where it arrives is taken at once: terms and progress only move on, so it never will.
 */
import type { Assignment, NodeId, Policy } from '../../raft/index.ts';
import { present } from '../../raft/index.ts';
import { Controller, type ControllerState, isFenced, type Request } from './controller.ts';
import { PERMUTATIONS, type Permutation, SAME_NAMES, textOf, timeless } from './fingerprint.ts';
import { afterHappening, type Ghost, NO_GHOST } from './ghost.ts';
import { spread } from './hash.ts';
import { firstLife, type LocalState, NODES } from './local-state.ts';
import { pairs } from './move.ts';
import type { Envelope, Happening, LocalInput } from './node-turn.ts';
import { Queues } from './queues.ts';
import { Symbols } from './symbols.ts';
import { TurnBook } from './turn-book.ts';

/** What may happen at most in one schedule. Timeouts are per node. */
export interface Budget {
  readonly timeouts: number;
  readonly proposals: number;
  readonly crashes: number;
  readonly cuts: number;
  readonly stalls: number;
  readonly appointments: number;
  readonly lags: number;
  readonly outages: number;
  readonly rollbacks: number;
}

export interface Setup {
  readonly policy: Policy;
  /** isr: the cluster's feature level. */
  readonly level: number;
  /** Connections do not reorder messages. */
  readonly inOrder: boolean;
  /** isr: a running, unfenced node applies each decision at once. */
  readonly prompt: boolean;
}

export type World = Int32Array;

const QUEUES = 3;
const UNAPPLIED = 9;
const GHOST = 12;
const CONTROLLER = 13;
const LEFT = 14;
/** Numbers in a world. */
export const WORLD_LENGTH = 15;

/** Each limit of a budget takes four bits. */
export const BUDGET_MAX = 15;

const PLACES = ['proposals', 'crashes', 'cuts', 'stalls', 'appointments', 'lags', 'outages', 'rollbacks'] as const;
type Place = (typeof PLACES)[number];

const PAIRS = pairs();

export class WorldParts {
  readonly setup: Setup;
  /** The controller breaks ties by the order of replicas, so the nodes of an isr group are not interchangeable. */
  readonly #names: readonly Permutation[];
  readonly #book: TurnBook;
  readonly #queues: Queues<Envelope>;
  readonly #ghosts: Symbols<Ghost>;
  readonly #controller: Controller;
  readonly #unapplied: Queues<Assignment>;

  constructor(setup: Setup) {
    this.setup = setup;
    this.#names = setup.policy === 'quorum' ? PERMUTATIONS : SAME_NAMES;
    this.#book = new TurnBook(this.#names);
    this.#queues = new Queues(this.#book.messages, setup.inOrder);
    this.#ghosts = new Symbols<Ghost>((ghost, names) => textOf(timeless(names), '', ghost), this.#names);
    this.#controller = new Controller(setup.level);
    this.#unapplied = new Queues(this.#controller.assignments, true);
  }

  /** Three new nodes that are connected. An isr partition has just been created. */
  first(budget: Budget): World {
    const { policy } = this.setup;
    const world = new Int32Array(WORLD_LENGTH);
    for (const node of NODES) world[node - 1] = this.#book.locals.numberOf(firstLife(policy, node, budget.timeouts));
    this.setGhost(world, NO_GHOST);
    this.renew(world, budget);
    for (const node of NODES) this.connectToPeers(world, node);
    if (policy === 'isr') {
      world[CONTROLLER] = this.#controller.first();
      for (const node of NODES) this.#announce(world, node);
    }
    return world;
  }

  renew(world: World, budget: Budget): void {
    let left = 0;
    for (const [at, place] of PLACES.entries()) left |= budget[place] << (at * 4);
    world[LEFT] = left;
    const { timeouts } = budget;
    for (const node of NODES) world[node - 1] = this.#book.locals.numberOf({ ...this.node(world, node), timeouts });
  }

  left(world: World, place: Place): number {
    return ((world[LEFT] ?? 0) >> (PLACES.indexOf(place) * 4)) & BUDGET_MAX;
  }

  /** Takes one of the budget; false when none is left. */
  spend(world: World, place: Place): boolean {
    if (this.left(world, place) === 0) return false;
    world[LEFT] = (world[LEFT] ?? 0) - (1 << (PLACES.indexOf(place) * 4));
    return true;
  }

  node(world: World, node: NodeId): LocalState {
    return this.#book.locals.value(world[node - 1] ?? 0);
  }

  nodes(world: World): readonly LocalState[] {
    return NODES.map((node) => this.node(world, node));
  }

  ghost(world: World): Ghost {
    return this.#ghosts.value(world[GHOST] ?? 0);
  }

  setGhost(world: World, ghost: Ghost): void {
    world[GHOST] = this.#ghosts.numberOf(ghost);
  }

  /** Null in a quorum group. */
  controller(world: World): ControllerState | null {
    return this.setup.policy === 'isr' ? this.#controller.states.value(world[CONTROLLER] ?? 0) : null;
  }

  /** The controller decides. False if that changes nothing, and in a quorum group. */
  decide(world: World, request: Request): boolean {
    if (this.setup.policy === 'quorum') return false;
    const before = world[CONTROLLER] ?? 0;
    const after = this.#controller.after(before, request);
    if (after === before) return false;
    world[CONTROLLER] = after;
    const changed = this.#controller.assignment(after) !== this.#controller.assignment(before);
    if (changed) for (const node of NODES) this.#announce(world, node);
    return true;
  }

  /** `node` applies its oldest unapplied assignment; false if it has none. */
  apply(world: World, node: NodeId): boolean {
    const [oldest, ...rest] = this.#unapplied.messages(world[UNAPPLIED + node - 1] ?? 0);
    if (oldest === undefined) return false;
    world[UNAPPLIED + node - 1] = this.#unapplied.numberOf(rest);
    return this.#assign(world, node, oldest);
  }

  /** The messages in flight from `from` to `to`, oldest first. */
  queue(world: World, from: NodeId, to: NodeId): readonly number[] {
    return this.#queues.messages(world[QUEUES + placeOf(from, to)] ?? 0);
  }

  message(number: number): Envelope {
    return this.#book.messages.value(number);
  }

  /** False if there is no such message. */
  deliver(world: World, from: NodeId, to: NodeId, at = 0): boolean {
    const queue = this.queue(world, from, to);
    const message = queue[at];
    if (message === undefined) return false;
    this.#setQueue(world, from, to, queue.toSpliced(at, 1));
    return this.turn(world, to, { kind: 'receive', envelope: this.message(message), number: message });
  }

  /** All connections of `node` break, and their messages are lost. */
  disconnect(world: World, node: NodeId): void {
    for (const peer of NODES) {
      if (peer === node) continue;
      this.turn(world, node, { kind: 'disconnect', peer });
      this.turn(world, peer, { kind: 'disconnect', peer: node });
      this.#setQueue(world, node, peer, []);
      this.#setQueue(world, peer, node, []);
    }
  }

  /** `node` learns of its running peers in the order of a ring, so that turning the ring changes nothing. */
  connectToPeers(world: World, node: NodeId): void {
    for (let step = 0; step < 2; step += 1) {
      const { node: peer, life, down } = this.node(world, present(NODES[(node + step) % NODES.length], 'a peer'));
      if (!down) this.turn(world, node, { kind: 'connect', peer, life });
    }
  }

  /** One thing happens to one node. Throws if the ghost objects. */
  turn(world: World, node: NodeId, input: LocalInput): true {
    const before = world[node - 1] ?? 0;
    const { next, sent, happenings } = this.#book.turn(before, input);
    world[node - 1] = next;
    if (input.kind === 'crash') world[UNAPPLIED + node - 1] = 0;
    for (const happening of happenings) this.#note(world, node, happening);
    for (const message of sent) {
      const { to } = this.message(message);
      if (this.node(world, to).down) continue;
      const queue = this.queue(world, node, to);
      this.#setQueue(world, node, to, [...queue, message]);
      if (this.setup.inOrder && queue.length === 0) this.#skip(world, node, to);
    }
    if (this.setup.inOrder && next !== before)
      for (const from of NODES) if (from !== node) this.#skip(world, from, node);
    return true;
  }

  /** Two hashes, into `target`. They are the same for quorum groups that differ only in the names of their nodes. */
  hash(world: World, target: Uint32Array): void {
    let least = Infinity;
    let other = 0;
    for (let names = 0; names < this.#names.length; names += 1) {
      const one = this.#hashUnder(world, names, 0);
      if (one > least) continue;
      const two = this.#hashUnder(world, names, 1);
      if (one === least && two >= other) continue;
      least = one;
      other = two;
    }
    target[0] = least;
    target[1] = other;
  }

  #hashUnder(world: World, names: number, half: 0 | 1): number {
    const permutation = present(this.#names[names], 'a permutation');
    let hash = spread(spread(world[LEFT] ?? 0) + half);
    for (let at = 0; at < 3; at += 1)
      hash = (hash + spread(this.#book.locals.hash(world[at] ?? 0, names, half) + (permutation[at] ?? 0))) | 0;
    for (const [at, [from, to]] of PAIRS.entries()) {
      const queue = world[QUEUES + at] ?? 0;
      if (queue === 0) continue;
      const place = (permutation[from - 1] ?? 0) * 8 + (permutation[to - 1] ?? 0);
      hash = (hash + spread(this.#queues.hash(queue, names, half) + place)) | 0;
    }
    hash = (hash + spread(this.#ghosts.hash(world[GHOST] ?? 0, names, half) + 77)) | 0;
    if (this.setup.policy === 'quorum') return hash >>> 0;
    for (let at = 0; at < 3; at += 1)
      hash = (hash + spread(this.#unapplied.hash(world[UNAPPLIED + at] ?? 0, 0, half) + 80 + at)) | 0;
    return (hash + spread(this.#controller.states.hash(world[CONTROLLER] ?? 0, 0, half) + 78)) >>> 0;
  }

  #note(world: World, node: NodeId, happening: Happening): void {
    if (happening.kind === 'proposes') return void this.decide(world, { kind: 'send', proposal: happening.proposal });
    const ghost = this.ghost(world);
    const next = afterHappening(ghost, this.node(world, node), happening, this.nodes(world));
    if (next !== ghost) this.setGhost(world, next);
  }

  /** Gives `node` the newest assignment. A prompt node that is fenced stands for one that is cut off from the controller. */
  #announce(world: World, node: NodeId): void {
    if (this.node(world, node).down) return;
    const state = world[CONTROLLER] ?? 0;
    const assignment = this.#controller.assignment(state);
    const place = UNAPPLIED + node - 1;
    if (!this.setup.prompt)
      world[place] = this.#unapplied.numberOf([...this.#unapplied.messages(world[place] ?? 0), assignment]);
    else if (!isFenced(this.#controller.states.value(state).image, node)) this.#assign(world, node, assignment);
  }

  #assign(world: World, node: NodeId, number: number): true {
    return this.turn(world, node, { kind: 'assign', assignment: this.#controller.assignments.value(number), number });
  }

  #setQueue(world: World, from: NodeId, to: NodeId, messages: readonly number[]): void {
    world[QUEUES + placeOf(from, to)] = this.#queues.numberOf(messages);
  }

  /** Takes replies that change nothing. */
  #skip(world: World, from: NodeId, to: NodeId): void {
    for (;;) {
      const queue = this.queue(world, from, to);
      const [number] = queue;
      if (number === undefined) return;
      const envelope = this.message(number);
      const { kind } = envelope.message;
      if (kind !== 'vote-reply' && kind !== 'append-reply') return;
      const before = world[to - 1] ?? 0;
      const { next, sent, happenings } = this.#book.turn(before, { kind: 'receive', envelope, number });
      if (next !== before || sent.length > 0 || happenings.length > 0) return;
      this.#setQueue(world, from, to, queue.slice(1));
    }
  }
}

function placeOf(from: NodeId, to: NodeId): number {
  return (from - 1) * 2 + (to > from ? to - 2 : to - 1);
}
