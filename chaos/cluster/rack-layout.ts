/** The racks of a simulated cluster's nodes and clients, and the links between the racks. */
import type { Bottleneck, Machine, SimNetwork } from '../sim/index.ts';

export interface RackLink {
  /** Two racks. A list of racks on one side shares the link, as zones share their region's uplink. */
  readonly between: readonly [string | readonly string[], string | readonly string[]];
  /** 0 to 1,000. */
  readonly roundTripMs: number;
  /** The bandwidth of each direction in Mbit/s, 0.1 to 100,000, which all connections share. Default: no limit. */
  readonly mbit?: number;
}

const FIELDS = ['between', 'roundTripMs', 'mbit'];

export class RackLayout {
  readonly #network: SimNetwork;
  /** By rack. */
  readonly #machines = new Map<string, Machine[]>();
  /** By {@link route}. */
  readonly #bottlenecks = new Map<string, Bottleneck>();

  /** Throws a TypeError or RangeError for invalid links. */
  constructor(network: SimNetwork, racks: readonly string[], links: readonly RackLink[]) {
    this.#network = network;
    if (!Array.isArray(links)) throw new TypeError('links must be an array');
    if (links.length > 0 && racks.length === 0)
      throw new TypeError('links connect racks; set racks, with one name for each node');
    for (const rack of racks) this.#machines.set(rack, []);
    for (const [at, link] of links.entries()) this.#addLink(`links[${at}]`, link);
  }

  get hasLinks(): boolean {
    return this.#bottlenecks.size > 0;
  }

  /** Throws a RangeError unless a node is in the rack. */
  check(rack: string): void {
    if (this.#machines.has(rack)) return;
    const known = [...this.#machines.keys()].join(', ');
    const advice = known === '' ? 'set racks in startCluster' : `the nodes are in ${known}`;
    throw new RangeError(`unknown rack ${JSON.stringify(rack)}; ${advice}`);
  }

  place(machine: Machine, rack: string): void {
    for (const [other, machines] of this.#machines) {
      const [forth, back] = [this.#bottlenecks.get(route(rack, other)), this.#bottlenecks.get(route(other, rack))];
      if (forth !== undefined && back !== undefined) this.#network.attach([machine], machines, [forth, back]);
    }
    this.#machines.get(rack)?.push(machine);
  }

  sentBytes(from: string, to: string): number {
    this.check(from);
    this.check(to);
    const bottleneck = this.#bottlenecks.get(route(from, to));
    if (bottleneck === undefined) throw new RangeError(`there is no link between the racks ${from} and ${to}`);
    return bottleneck.sentBytes;
  }

  #addLink(name: string, link: RackLink): void {
    const [left, right] = checkedSides(name, link);
    for (const rack of [...left, ...right]) this.check(rack);
    const [forth, back] = this.#network.shape([], [], link);
    for (const one of left) {
      for (const other of right) {
        if (one === other) throw new RangeError(`${name} has the rack ${one} on both sides`);
        if (this.#bottlenecks.has(route(one, other)))
          throw new RangeError(`${name} is a second link between ${one} and ${other}`);
        this.#bottlenecks.set(route(one, other), forth).set(route(other, one), back);
      }
    }
  }
}

function route(from: string, to: string): string {
  return JSON.stringify([from, to]);
}

/** Checks the link's fields, and returns the racks on each side. */
function checkedSides(name: string, link: RackLink): readonly [readonly string[], readonly string[]] {
  if (typeof link !== 'object' || link === null)
    throw new TypeError(`${name} must be an object with ${FIELDS.join(', ')}`);
  const unknown = Object.keys(link).find((key) => !FIELDS.includes(key));
  if (unknown !== undefined) throw new TypeError(`${name} has the unknown field ${unknown}; use ${FIELDS.join(', ')}`);
  checkRange(`${name}.roundTripMs`, link.roundTripMs, 0, 1000);
  if (link.mbit !== undefined) checkRange(`${name}.mbit`, link.mbit, 0.1, 100_000);
  const [left = [], right = [], ...more] = Array.isArray(link.between) ? link.between.map((side) => [side].flat()) : [];
  if (left.length === 0 || right.length === 0 || more.length > 0)
    throw new TypeError(`${name}.between must have two sides, each a rack or a list of racks`);
  return [left, right];
}

function checkRange(name: string, value: unknown, least: number, most: number): void {
  if (typeof value !== 'number' || !(value >= least && value <= most))
    throw new RangeError(
      `${name} must be a number from ${least} to ${most}, got ${typeof value === 'string' ? `"${value}"` : String(value)}`,
    );
}
