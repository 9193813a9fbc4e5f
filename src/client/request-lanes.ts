/** Gives each request a connection to itself, because a node responds in order and a slow request would delay those behind it. */

const LANES_MAX = 8;

export type Lane = `lane ${number}`;

interface NodeLanes {
  readonly idle: Lane[];
  readonly waiting: ((lane: Lane) => void)[];
}

export class RequestLanes {
  readonly #nodes = new Map<number, NodeLanes>();

  /** Waits for a free lane. The one that was freed last comes first, so calls that do not overlap need only one connection. */
  async use<T>(node: number, send: (lane: Lane) => Promise<T>): Promise<T> {
    const lanes = this.#nodes.get(node) ?? {
      idle: Array.from({ length: LANES_MAX }, (_each, at): Lane => `lane ${at}`),
      waiting: [],
    };
    this.#nodes.set(node, lanes);
    const lane = lanes.idle.pop() ?? (await new Promise<Lane>((resolve) => lanes.waiting.push(resolve)));
    try {
      return await send(lane);
    } finally {
      const next = lanes.waiting.shift();
      if (next === undefined) lanes.idle.push(lane);
      else next(lane);
    }
  }
}
