/** Turns periodic observations of a real cluster into the picture that simulated runs have. Times are milliseconds since `began`. */
import type { DrawnDecision, Lead, Operation, Picture, Sent, Span } from '../../report/index.ts';
import type { Observation } from '../controller/fault-controller.ts';
import { LOAD_TOPIC_PREFIX } from '../controller/load.ts';

/** Successful requests that are drawn. Failed ones may take as many again. */
const REQUESTS_MAX = 20_000;
const LANES_MAX = 40;

type Growing<T extends Span> = Omit<T, 'until'> & { until: number };

/** Spans that grow while their key keeps being observed. */
class Spans<T extends Span> {
  readonly all: Growing<T>[] = [];
  #open = new Map<string, Growing<T>>();

  observe(at: number, seen: readonly Omit<T, 'from' | 'until'>[]): void {
    const before = this.#open;
    for (const span of before.values()) span.until = at;
    this.#open = new Map(
      seen.map((each) => {
        const key = JSON.stringify(each);
        const span = before.get(key) ?? ({ ...each, from: at, until: at } as Growing<T>);
        if (!before.has(key)) this.all.push(span);
        return [key, span];
      }),
    );
  }
}

export class Timeline {
  readonly faults: DrawnDecision[] = [];
  /** Of the user's clients, also those that are not drawn. */
  requests = 0;
  failedRequests = 0;
  readonly #began = Date.now();
  readonly #lives = new Spans<Span>();
  readonly #pauses = new Spans<Span>();
  readonly #leads = new Spans<Lead>();
  readonly #operations: Operation[] = [];
  readonly #messages: Sent[] = [];
  readonly #lanes = new Set<string>();

  now(): number {
    return Date.now() - this.#began;
  }

  observe({ nodes, controller, leads, requests }: Observation): void {
    const at = this.#lives.all.length === 0 ? 0 : this.now();
    this.#lives.observe(
      at,
      nodes.filter(({ state }) => state !== 'down').map(({ id }) => ({ node: id })),
    );
    this.#pauses.observe(
      at,
      nodes.filter(({ state }) => state === 'paused').map(({ id }) => ({ node: id })),
    );
    this.#leads.observe(at, [
      ...(controller === null ? [] : [{ ...controller, group: 'metadata' }]),
      ...leads
        .filter(({ topic }) => !topic.startsWith(LOAD_TOPIC_PREFIX))
        .map(({ leader, topic, partition, term }) => ({ node: leader, group: `${topic}-${partition}`, term })),
    ]);
    for (const request of requests) this.#add(request);
  }

  picture(rest: Pick<Picture, 'title' | 'notes' | 'nodes' | 'healedAt' | 'failure'>): Picture {
    return {
      ...rest,
      from: 0,
      until: this.now(),
      lives: this.#lives.all,
      pauses: this.#pauses.all,
      leads: this.#leads.all,
      decisions: this.faults,
      operations: this.#operations,
      messages: this.#messages,
      messagesTotal: this.#messages.length,
    };
  }

  #add({ clientId, api, node, from, until, result }: Observation['requests'][number]): void {
    const outcome = result === 'ok' ? 'done' : ['dropped', 'redelivered'].includes(result) ? 'unknown' : 'failed';
    this.requests += 1;
    if (outcome !== 'done') this.failedRequests += 1;
    if (this.#operations.length >= REQUESTS_MAX * (outcome === 'done' ? 1 : 2)) return;
    const lane = `${clientId} ${api}`;
    if (this.#lanes.size < LANES_MAX) this.#lanes.add(lane);
    const who = this.#lanes.has(lane) ? lane : 'other clients';
    const [at, what] = [from - this.#began, `${api} to node${node}: ${result}`];
    this.#operations.push({ who, what, from: at, until: until - this.#began, outcome });
    this.#messages.push({ at, from: who, to: `node${node}`, bytes: 0, lines: [result] });
  }
}
