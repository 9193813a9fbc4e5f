/**
 * Watches nodes from the beginning of a run and returns its picture. It only looks: a run that is watched is the same run.
 *
 * ```
 *  after each event: who runs, who is paused, who leads      each send: what bytes mean      at the end: operations, decisions
 * ```
 */
import { describeFrames } from '../../src/replication/peer/index.ts';
import type { SimNodes } from '../cluster/index.ts';
import type { RunResult } from '../nemesis/index.ts';
import { drawnDecisions } from './drawn-decisions.ts';
import type { Lead, Operation, Picture, Sent, Span } from './picture.ts';

/** What of the end of a run is told message by message. */
const MESSAGES_MAX = 12_000;
const LINES_MAX = 6;

type Open<T extends Span> = Omit<T, 'until'>;

/** Bytes between a client and a node. */
export interface ClientTraffic {
  readonly at: number;
  readonly who: string;
  readonly node: string;
  readonly connection: number;
  readonly isRequest: boolean;
  readonly data: Buffer;
}

/** What depends on the program that the nodes run. */
export interface Subject {
  leaderships(node: number): readonly Pick<Lead, 'group' | 'term'>[];
  operations(): readonly Operation[];
  describe?(traffic: ClientTraffic): readonly string[];
}

export class NodeRecorder {
  readonly #cluster: SimNodes;
  readonly #subject: Subject;
  readonly #lives: Span[] = [];
  readonly #pauses: Span[] = [];
  readonly #leads: Lead[] = [];
  readonly #runs = new Map<number, Open<Span>>();
  readonly #paused = new Map<number, Open<Span>>();
  /** By node and group. */
  readonly #leading = new Map<string, Open<Lead>>();
  readonly #messages: Sent[] = [];
  #messagesTotal = 0;

  constructor(cluster: SimNodes, subject: Subject) {
    this.#cluster = cluster;
    this.#subject = subject;
    const { world } = cluster;
    const check = world.afterEvent;
    world.afterEvent = (machine) => {
      for (const node of cluster.numbers()) this.#look(node);
      check?.(machine);
    };
    world.network.links.onSend = (from, to, connection, data) => this.#send(from, to, connection, data);
  }

  picture(result: RunResult<unknown>, title: string, notes: readonly string[]): Picture {
    const cluster = this.#cluster;
    const until = cluster.world.now();
    for (const [node, open] of this.#runs) this.#lives.push({ ...open, node, until });
    for (const open of this.#paused.values()) this.#pauses.push({ ...open, until });
    for (const open of this.#leading.values()) this.#leads.push({ ...open, until });
    const { failure, decisions } = result;
    return {
      title,
      notes,
      nodes: cluster.numbers().length,
      until,
      healedAt: result.healedAt,
      failure: failure === null ? null : { at: failure.at, text: failure.text },
      lives: this.#lives,
      pauses: this.#pauses,
      leads: this.#leads,
      decisions: drawnDecisions(decisions, result.healedAt ?? until),
      operations: this.#subject.operations(),
      messages: this.#messages,
      messagesTotal: this.#messagesTotal,
    };
  }

  #look(node: number): void {
    const cluster = this.#cluster;
    const now = cluster.world.now();
    const machine = cluster.machine(node);
    turn(this.#runs, node, machine.running, { node, from: now }, (open) => this.#lives.push({ ...open, until: now }));
    const paused = machine.describe().startsWith('paused');
    turn(this.#paused, node, paused, { node, from: now }, (open) => this.#pauses.push({ ...open, until: now }));
    const seen = new Set<string>();
    for (const { group, term } of this.#subject.leaderships(node)) {
      const key = `${node} ${group}`;
      seen.add(key);
      const open = this.#leading.get(key);
      if (open?.term === term) continue;
      if (open !== undefined) this.#leads.push({ ...open, until: now });
      this.#leading.set(key, { node, group, term, from: now });
    }
    for (const [key, open] of this.#leading) {
      if (open.node !== node || seen.has(key)) continue;
      this.#leading.delete(key);
      this.#leads.push({ ...open, until: now });
    }
  }

  #send(from: number, to: number, connection: number, data: Buffer): void {
    const { world } = this.#cluster;
    const machines = world.machines();
    const [source, target] = [machines[from]?.name ?? '', machines[to]?.name ?? ''];
    const at = world.now();
    const isRequest = isNode(target);
    const [who, node] = isRequest ? [source, target] : [target, source];
    const lines = isNode(who)
      ? describeFrames(data)
      : (this.#subject.describe?.({ at, who, node, connection, isRequest, data }) ?? []);
    this.#messagesTotal += 1;
    this.#messages.push({ at, from: source, to: target, bytes: data.length, lines: lines.slice(0, LINES_MAX) });
    if (this.#messages.length > 2 * MESSAGES_MAX) this.#messages.splice(0, MESSAGES_MAX);
  }
}

function isNode(machine: string): boolean {
  return /^(node|twin)\d+$/.test(machine);
}

/** Opens or closes what is under `key`, when `isOn` has changed. */
function turn<T>(map: Map<number, T>, key: number, isOn: boolean, open: T, close: (open: T) => void): void {
  const before = map.get(key);
  if (isOn === (before !== undefined)) return;
  if (before === undefined) map.set(key, open);
  else {
    map.delete(key);
    close(before);
  }
}
