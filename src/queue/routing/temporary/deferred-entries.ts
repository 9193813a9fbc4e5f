/**
 * Keeps the controller off the path of short-lived reply queues. The name of such a queue says which node holds it, so messages
 * reach it without an entry in the table. Its node adds and removes the entry later, in batches, and not at all if the queue is gone
 * by then. Whoever needs the table to be exact calls `sync` first.
 */
import { millis } from '../../../../raft/index.ts';
import type { NodeId } from '../../../../raft/index.ts';
import { routingBytesMax } from '../../../cluster/memory/index.ts';
import { homeInstance } from '../../../cluster/controller/index.ts';
import { isServing } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import * as routing from '../../../cluster/metadata/routing/index.ts';
import type { DeclaredQueue, QueueHome, RoutingChange, RoutingTable } from '../../../cluster/metadata/routing/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { StreamMethod } from '../../../replication/rpc/index.ts';
import type { RequestAccess } from '../../../security/index.ts';
import { ok } from '../../service/index.ts';
import type { Result } from '../../service/index.ts';
import { RETRY_MS } from '../context.ts';
import type { RoutingContext } from '../context.ts';
import type { RoutingError, RoutingResult } from '../result.ts';
import type { ChangeConditions, Reach, TableWriter } from '../table/table-writer.ts';
import type { OwnedQueue } from './owned-queue.ts';

const DELAY = millis(100);
/** Changes that wait or are under way on one node. Beyond that, clients wait for their own. */
const PENDING_MAX = 1000;
/** One call of `sync`. It is repeated, so that a node that gets fenced is not waited for. */
const POLL_MS = 250;

/** Responds with a version of the table that has the changes which the node had deferred. */
const FLUSH: StreamMethod<null, Result<number>> = { name: 'routing-flush' };

const hasQueueLimit = (table: RoutingTable, vhost: string): boolean =>
  routing.limitOf(table, 'vhost-limit', vhost, 'max-queues') !== null;

/** A publisher's node applies priorities and prepares dead letters, and for that it needs the entry. */
function mayAddLater({ routing: table }: MetadataImage, queue: DeclaredQueue): boolean {
  const { priorityMax, deadLetterExchange } = routing.queueSettings(table, queue);
  const isPlain = priorityMax === null && deadLetterExchange === null;
  return isPlain && !hasQueueLimit(table, queue.vhost);
}

/** Whether bindings that outlive their queue change nothing for other queues and exchanges. */
function mayRemoveLater(table: RoutingTable, { vhost, topic }: DeclaredQueue): boolean {
  for (const { source } of table.byDestination.get(topic)?.values() ?? []) {
    const exchange = routing.findExchange(table, vhost, source);
    if (exchange === undefined || exchange.autoDelete || routing.isHashType(routing.routingTypeOf(exchange)))
      return false;
    if (routing.exchangeSettings(table, exchange).alternate !== null) return false;
  }
  return !hasQueueLimit(table, vhost);
}

/** Where a queue with the strategy `at-least-once` sends its dead letters. */
interface DeadLetterRoute {
  readonly vhost: string;
  readonly exchange: string | null;
  readonly key: string | null;
}

function atLeastOnceRoutes(table: RoutingTable): readonly DeadLetterRoute[] {
  return [...table.queues.values()].flatMap((queue) => {
    if (queue.home !== null || !routing.isQuorum(queue.arguments)) return [];
    const settings = routing.queueSettings(table, queue);
    const route = { vhost: queue.vhost, exchange: settings.deadLetterExchange, key: settings.deadLetterRoutingKey };
    return settings.deadLetterAtLeastOnce ? [route] : [];
  });
}

export class DeferredEntries {
  readonly #context: RoutingContext;
  readonly #writer: TableWriter;
  readonly #onRefused: (owned: OwnedQueue, error: RoutingError) => void;
  readonly #additions = new Set<OwnedQueue>();
  readonly #removals = new Set<OwnedQueue>();
  /** The latest change of each queue that is under way. */
  readonly #writing = new Map<OwnedQueue, Promise<void>>();
  /** Valid until topics or policies change. */
  #atLeastOnce: { readonly image: MetadataImage; readonly routes: readonly DeadLetterRoute[] } | null = null;
  #version = 0;
  #timer: Timer | null = null;

  /** `onRefused`: the controller has refused an entry after all, so its queue must end. */
  constructor(
    context: RoutingContext,
    writer: TableWriter,
    onRefused: (owned: OwnedQueue, error: RoutingError) => void,
  ) {
    this.#context = context;
    this.#writer = writer;
    this.#onRefused = onRefused;
    context.streams.serve(FLUSH, async () => {
      this.#flush();
      await Promise.all(this.#writing.values());
      return ok(this.#version);
    });
  }

  /** Whether the entry of a new queue may wait. */
  accepts(queue: DeclaredQueue, access: RequestAccess): boolean {
    const image = this.#context.image();
    if (this.#isCrowded() || !this.#writer.shares.admits(queue, access)) return false;
    return routing.invalidChange({ kind: 'declare-queue', queue }) === null && mayAddLater(image, queue);
  }

  add(owned: OwnedQueue): void {
    this.#additions.add(owned);
    this.#flushLater();
  }

  /** Starts to write the entry of `owned` if it still waits. Undefined if nothing is left to wait for. */
  addNow(owned: OwnedQueue): Promise<void> | undefined {
    if (this.#additions.has(owned)) {
      this.#writeAddition(owned);
      // They share its commit.
      for (const each of this.#removals) this.#writeRemoval(each);
    }
    return this.#writing.get(owned);
  }

  /** For a queue that has ended. Undefined if its owner need not wait. */
  remove(owned: OwnedQueue): Promise<void> | undefined {
    if (this.#additions.delete(owned)) return undefined;
    const { entry } = owned;
    if (this.#isCrowded() || !mayRemoveLater(this.#context.image().routing, entry) || this.#mayGetDeadLetters(entry)) {
      this.#writeRemoval(owned, 'everywhere');
      return this.#writing.get(owned);
    }
    this.#removals.add(owned);
    this.#flushLater();
    return undefined;
  }

  async removeNow(topic: string, home: QueueHome, reach: Reach): Promise<void> {
    await this.#commit({ kind: 'delete-queue', topic }, { instance: homeInstance(home) }, reach);
  }

  /** Waits until this node's table has what `node` has deferred so far, or `node` is fenced. False after `timeoutMs`. */
  async sync(node: NodeId, timeoutMs: number): Promise<boolean> {
    const { image, streams, ports, untilApplied, queues } = this.#context;
    const deadline = ports.clock.now() + timeoutMs;
    const left = (): number => deadline - ports.clock.now();
    // The timeout grows, because the call queues behind replication traffic.
    for (let callMs = POLL_MS; isServing(image().brokers.get(node)); callMs += POLL_MS) {
      if (left() <= 0 || queues.leaders.closed) return false;
      const result = await streams.call(node, FLUSH, null, Math.min(callMs, left()));
      if (result.kind === 'ok') return untilApplied((applied) => applied.routing.version >= result.value, left());
      await sleep(ports.clock, RETRY_MS);
    }
    return true;
  }

  async syncAll(timeoutMs: number): Promise<boolean> {
    const { brokers } = this.#context.image();
    return !(await Promise.all([...brokers.keys()].map((node) => this.sync(node, timeoutMs)))).includes(false);
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** Far from the limits of the table and of a user's share, a late entry gets nobody refused. */
  #isCrowded(): boolean {
    const image = this.#context.image();
    if (image.routing.bytes >= routingBytesMax(image) / 4) return true;
    return this.#additions.size + this.#removals.size + this.#writing.size >= PENDING_MAX;
  }

  /** An at-least-once dead letter counts as delivered while the table lists its target. Any binding may lead here. */
  #mayGetDeadLetters({ vhost, name, topic }: DeclaredQueue): boolean {
    const [image, known] = [this.#context.image(), this.#atLeastOnce];
    const isCurrent =
      known?.image.topicsById === image.topicsById && known.image.routing.vhosts === image.routing.vhosts;
    const routes = isCurrent ? known.routes : atLeastOnceRoutes(image.routing);
    this.#atLeastOnce = { image, routes };
    const isBound = image.routing.byDestination.has(topic);
    return routes.some(
      (route) => route.vhost === vhost && (route.exchange === '' ? (route.key ?? name) === name : isBound),
    );
  }

  #flushLater(): void {
    this.#timer ??= this.#context.ports.clock.setTimer(DELAY, () => this.#flush());
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const owned of this.#removals) this.#writeRemoval(owned);
    for (const owned of this.#additions) this.#writeAddition(owned);
  }

  #writeAddition(owned: OwnedQueue): void {
    this.#additions.delete(owned);
    this.#inOrder(owned, async () => {
      const result = await this.#commit({ kind: 'declare-queue', queue: owned.entry }, {}, 'here', owned.access);
      if (result.kind === 'error') this.#onRefused(owned, result);
    });
  }

  #writeRemoval(owned: OwnedQueue, reach: Reach = 'here'): void {
    this.#removals.delete(owned);
    this.#inOrder(owned, () => this.removeNow(owned.entry.topic, owned.entry.home, reach));
  }

  #inOrder(owned: OwnedQueue, write: () => Promise<void>): void {
    const written = (this.#writing.get(owned)?.then(write) ?? write()).then(() => {
      this.#version = this.#context.image().routing.version;
      if (this.#writing.get(owned) === written) this.#writing.delete(owned);
    });
    this.#writing.set(owned, written);
  }

  /** Tries until the controller decides, or the node shuts down. */
  async #commit(
    change: RoutingChange,
    conditions: ChangeConditions,
    reach: Reach,
    access?: RequestAccess,
  ): Promise<RoutingResult<unknown>> {
    const { queues, ports } = this.#context;
    for (;;) {
      const result = await this.#writer.write(change, conditions, access, reach);
      if (result.kind === 'ok' || result.code !== 'unavailable' || queues.leaders.closed) return result;
      await sleep(ports.clock, RETRY_MS);
    }
  }
}
