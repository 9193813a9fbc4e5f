/** The faults that are in force. The state of links, disks and handlers is derived from this list whenever it changes. */
import type { Links } from '../links.ts';
import { CLIENTS } from '../links.ts';
import type { ToNode } from '../node-messages.ts';
import { soundDisk } from '../recorded-disk.ts';
import type { DiskFaultState } from '../recorded-disk.ts';
import type { RequestRule } from '../request-rules.ts';
import { FaultError } from './parameters.ts';

/** One direction between two nodes, or between a node and {@link CLIENTS}. */
export type Link = readonly [from: number, to: number];

export interface Fault {
  readonly kind: string;
  readonly nodes: readonly number[];
  readonly text: string;
  /** It replaces the fault that has the same key. */
  readonly key?: string;
  readonly blocks?: readonly Link[];
  readonly delays?: { readonly links: readonly Link[]; readonly ms: number };
  readonly disk?: Partial<DiskFaultState>;
  readonly rule?: RequestRule;
}

const FAULTS_MAX = 1000;

export class ActiveFaults {
  #faults: (Fault & { readonly since: number })[] = [];
  #rules = 0;

  get all(): readonly (Fault & { readonly since: number })[] {
    return this.#faults;
  }

  get fullDisks(): readonly number[] {
    return this.#faults.flatMap(({ disk, nodes }) => (disk?.bytesLeft === 0 ? nodes : []));
  }

  add(fault: Fault): void {
    if (fault.key !== undefined) this.remove(fault.key);
    if (this.#faults.length >= FAULTS_MAX)
      throw new FaultError(409, `${FAULTS_MAX} faults are active, which is the limit; heal them first`);
    this.#faults.push({ ...fault, since: Date.now() });
  }

  remove(key: string): void {
    this.#faults = this.#faults.filter((fault) => fault.key !== key);
  }

  clear(): void {
    this.#faults = [];
  }

  newRuleId(): number {
    return (this.#rules += 1);
  }

  removeRule(id: number): void {
    this.#faults = this.#faults.filter(({ rule }) => rule?.id !== id);
  }

  isBlocked(one: number, other: number): boolean {
    return this.#faults.some(({ blocks = [] }) =>
      blocks.some((link) => link.includes(one) && link.includes(other) && one !== other),
    );
  }

  applyTo(links: Links): void {
    const states = this.#faults.flatMap(({ blocks = [], delays }) => [
      ...blocks.map((link) => ({ link, change: { blocked: true } })),
      ...(delays?.links ?? []).map((link) => ({ link, change: { delayMs: delays?.ms ?? 0 } })),
    ]);
    links.replace(states);
  }

  messagesFor(node: number): readonly ToNode[] {
    const own = this.#faults.filter(({ nodes }) => nodes.includes(node));
    const disk = own.reduce((state, fault) => ({ ...state, ...fault.disk }), soundDisk());
    return [{ kind: 'disk', change: disk }];
  }

  rulesFor(node: number): ToNode {
    return {
      kind: 'rules',
      rules: this.#faults.flatMap(({ nodes, rule }) => (nodes.includes(node) ? (rule ?? []) : [])),
    };
  }
}

export function linksFrom(sources: readonly number[], targets: readonly number[]): readonly Link[] {
  return sources.flatMap((from) => targets.filter((to) => to !== from).map((to): Link => [from, to]));
}

export function linksBetween(one: readonly number[], other: readonly number[]): readonly Link[] {
  return [...linksFrom(one, other), ...linksFrom(other, one)];
}

/** `node 1`, `nodes 1, 2` or `clients`. */
export function nameOf(ends: readonly number[]): string {
  return ends.includes(CLIENTS) ? 'clients' : `${ends.length === 1 ? 'node' : 'nodes'} ${ends.join(', ')}`;
}
