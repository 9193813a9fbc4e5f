/** Lists and closes this node's client connections for the node that serves an HTTP request. That node has authorized the request. */
import type { Static } from 'typebox';
import { inSlices, mapRows, Scheduler } from '../../../../storage/index.ts';
import type { WorkBudget } from '../../../../storage/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import { userName } from '../../../security/index.ts';
import type { Principal } from '../../../security/index.ts';
import type { ConnectionInfo, ExclusiveQueue } from '../../../server/index.ts';
import type { NodeServices } from '../../index.ts';
import { RateSampler } from './rate-sampler.ts';
import type { Connection, ConnectionTraffic } from './schemas/index.ts';

type Traffic = Static<typeof ConnectionTraffic>;

const WINDOW_MIN_MS = 500;
const WINDOW_MAX_MS = 5000;
const CONSUMERS_MAX = 100;
const LARGEST_MAX = 5;
const NO_TRAFFIC: Traffic = { bytesIn: 0, bytesOut: 0, published: 0, delivered: 0 };

export interface ConnectionQuery {
  readonly protocol?: string | null;
  readonly user?: string | null;
  /** Only connections that consume from it, and only those consumers. */
  readonly topic?: string | null;
  /** In the id, user, address or client name. */
  readonly search: string;
  readonly offset: number;
  readonly limit: number;
}

export interface ConnectionPage {
  readonly total: number;
  readonly connections: readonly Static<typeof Connection>[];
}

export interface ConnectionChoice {
  readonly ids: readonly string[];
  readonly user: string | null;
  /** The address of the operator's own connection, which must carry the response. */
  readonly except: string;
}

export interface CloseRequest extends ConnectionChoice {
  readonly message: string;
}

/** What some connections of one node hold. */
export interface Holdings {
  readonly consumers: readonly { readonly topic: string; readonly count: number }[];
  /** Outside their exclusive queues. */
  readonly unacknowledged: number;
  readonly exclusive: {
    readonly count: number;
    readonly messages: number;
    readonly largest: readonly ExclusiveQueue[];
  };
}

const userOf = (principal: Principal | null): string | null => (principal === null ? null : userName(principal));

function trafficOf({ bytesIn, bytesOut, published, delivered }: Traffic): Traffic {
  return { bytesIn, bytesOut, published, delivered };
}

/** It samples the counters only when asked, so an unwatched node does no work. */
export class NodeConnections {
  readonly #node: NodeServices;
  readonly #budget: WorkBudget;
  readonly #sampler = new RateSampler<number, Traffic>();
  #firstWindow: Promise<void> | null = null;

  constructor(node: NodeServices) {
    this.#node = node;
    this.#budget = Scheduler.of(node.options.ports.clock).background;
  }

  async list(query: ConnectionQuery): Promise<ConnectionPage> {
    await this.#updateRates();
    const { protocol, user, topic, offset, limit } = query;
    const search = query.search.toLowerCase();
    const matches = (each: ConnectionInfo): boolean => {
      const name = userOf(each.principal);
      return (
        each.protocol === (protocol ?? each.protocol) &&
        name === (user ?? name) &&
        [this.idOf(each), name ?? '', each.remote, each.clientName].some((text) =>
          text.toLowerCase().includes(search),
        ) &&
        (topic == null || each.consumers().some((consumer) => consumer.topic === topic))
      );
    };
    const all = this.#node.clients.connections.list();
    const matching = await inSlices(
      this.#budget,
      mapRows(all, (each) => (matches(each) ? each : undefined)),
    );
    return {
      total: matching.length,
      connections: matching.slice(offset, offset + limit).map((each) => this.#row(each, topic)),
    };
  }

  /** By the connections' numbers. */
  async rates(): Promise<ReadonlyMap<number, Traffic>> {
    await this.#updateRates();
    return this.#sampler.rates;
  }

  /** Returns the ids of those that it closed. */
  close(request: CloseRequest): readonly string[] {
    const closed = this.#chosen(request);
    for (const each of closed) each.close({ kind: 'operator', message: request.message });
    return closed.map((each) => this.idOf(each));
  }

  async holdings(choice: ConnectionChoice): Promise<Holdings> {
    const held = await inSlices(
      this.#budget,
      mapRows(this.#chosen(choice), (each) => ({
        consumers: each.consumers(),
        queues: each.exclusiveQueues?.() ?? [],
      })),
    );
    const queues = held.flatMap((each) => each.queues).sort((left, right) => right.messages - left.messages);
    const [consumers, deleted] = [held.flatMap((each) => each.consumers), new Set(queues.map(({ topic }) => topic))];
    return {
      consumers: [...Map.groupBy(consumers, ({ topic }) => topic)].map(([topic, { length }]) => ({
        topic,
        count: length,
      })),
      unacknowledged: consumers.reduce((sum, each) => sum + (deleted.has(each.topic) ? 0 : each.unacknowledged), 0),
      exclusive: {
        count: queues.length,
        messages: queues.reduce((sum, { messages }) => sum + messages, 0),
        largest: queues.slice(0, LARGEST_MAX),
      },
    };
  }

  /** The numbers start again after a restart. The last part keeps an old id from naming a new connection. */
  idOf({ id, connectedAt }: ConnectionInfo): string {
    return `${this.#node.options.config.node}-${id}-${Math.floor(connectedAt).toString(36).slice(-5)}`;
  }

  #chosen({ ids, user, except }: ConnectionChoice): readonly ConnectionInfo[] {
    const wanted = new Set(ids);
    const isWanted = (each: ConnectionInfo): boolean =>
      user === null ? wanted.has(this.idOf(each)) : userOf(each.principal) === user && each.remote !== except;
    return this.#node.clients.connections.list().filter(isWanted);
  }

  #row(connection: ConnectionInfo, topic: ConnectionQuery['topic']): Static<typeof Connection> {
    const { protocol, clientName, connectedAt } = connection;
    const consumers = connection.consumers().filter((each) => each.topic === (topic ?? each.topic));
    return {
      id: this.idOf(connection),
      node: this.#node.options.config.node,
      protocol,
      user: userOf(connection.principal),
      address: connection.remote,
      clientName,
      connectedAt,
      totals: trafficOf(connection),
      rates: this.#sampler.rates.get(connection.id) ?? NO_TRAFFIC,
      consumerCount: consumers.length,
      consumers: consumers.slice(0, CONSUMERS_MAX),
    };
  }

  /** Without a recent sample, it waits for a second one. */
  async #updateRates(): Promise<void> {
    const { clock } = this.#node.options.ports;
    if (this.#firstWindow === null && clock.now() - this.#sampler.sampledAt > WINDOW_MAX_MS)
      this.#firstWindow = this.#sampleTwice();
    await this.#firstWindow;
    if (clock.now() - this.#sampler.sampledAt >= WINDOW_MIN_MS) await this.#sample();
  }

  async #sampleTwice(): Promise<void> {
    await this.#sample();
    await sleep(this.#node.options.ports.clock, WINDOW_MIN_MS);
    await this.#sample();
    this.#firstWindow = null;
  }

  async #sample(): Promise<void> {
    const totals = new Map(this.#node.clients.connections.list().map((each) => [each.id, trafficOf(each)]));
    await inSlices(this.#budget, this.#sampler.sample(this.#node.options.ports.clock.now(), totals));
  }
}
