/**
 * Deletes the queues that a client caused without declaring them, once they are empty and unused: beanstalkd's tubes, and the half
 * topics of RocketMQ's producer groups. Each node checks those that it leads. A send that races a deletion creates the queue again.
 */
import { forwardingTargets, isHalfTopic, isTransient } from '../../../cluster/metadata/index.ts';
import { Periodic } from '../../../platform/ports/index.ts';
import { defineMethod } from '../../../replication/rpc/index.ts';
import type { Subscription } from '../../engine/index.ts';
import type { RoutingContext } from '../context.ts';
import { IN_USE } from './deletion-check.ts';
import { IdleTime } from './idle-time.ts';
import type { QueueDeletions } from './queue-deletions.ts';

const CHECK_MS = 60_000;
/** A half topic remembers recent decisions, so it stays as long as a transactional id does by default. */
const HALF_IDLE_MS = 7 * 86_400_000;
/** Tubes in one call, and deletions at once. */
const STEP = 100;

/** Which of these topics the node's connections use or watch. */
const REFERENCED = defineMethod<readonly string[], readonly string[]>('queue.referenced', {
  timeoutMs: 5000,
  isRequest: (names) => Array.isArray(names) && names.every((name) => typeof name === 'string'),
});

interface HalfUse {
  readonly idle: IdleTime;
  published: number;
}

function isVacant(subscription: Subscription): boolean {
  if (subscription.closed) return false;
  const { counts, consumers, pausedMs } = subscription.stats();
  return consumers === 0 && pausedMs === 0 && Object.values(counts).every((count) => count === 0);
}

export class UnusedQueues {
  /** The topics that this node's connections have named without attaching to them. */
  references: () => Iterable<string> = () => [];
  readonly #context: RoutingContext;
  readonly #deletions: QueueDeletions;
  readonly #halves = new WeakMap<Subscription, HalfUse>();
  readonly #checks: Periodic;
  #isChecking = false;

  constructor(context: RoutingContext, deletions: QueueDeletions) {
    this.#context = context;
    this.#deletions = deletions;
    this.#checks = new Periodic(context.ports.clock, CHECK_MS, () => void this.#check(), 'long');
    context.rpc.serve(REFERENCED, (names) => this.#referencedHere(names));
    context.engine.onSubscription((subscription) => {
      const topic = context.image().topicsById.get(subscription.partition.id.topicId);
      if (isHalfTopic(topic)) {
        const { published } = subscription.stats().events;
        this.#halves.set(subscription, { idle: new IdleTime(context, subscription), published });
      } else if (!isTransient(topic)) return;
      this.#checks.start();
    });
  }

  close(): void {
    this.#checks.stop();
  }

  async #check(): Promise<void> {
    const { engine } = this.#context;
    if (this.#isChecking) return;
    this.#isChecking = true;
    const led = engine.subscriptions().filter(({ partition }) => partition.id.index === 0);
    const halves = led.filter((each) => this.#isExpiredHalf(each));
    const tubes = led.filter((each) => this.#isVacantTube(each));
    for (let from = 0; from < tubes.length; from += STEP) await this.#deleteTubes(tubes.slice(from, from + STEP));
    for (const half of halves) await this.#delete(half, () => this.#isExpiredHalf(half));
    this.#isChecking = false;
  }

  #isExpiredHalf(subscription: Subscription): boolean {
    const use = this.#halves.get(subscription);
    if (use === undefined || subscription.closed) return false;
    const { published } = subscription.stats().events;
    if (published !== use.published || !isVacant(subscription)) use.idle.reset();
    use.published = published;
    if (use.idle.ms >= HALF_IDLE_MS) return true;
    use.idle.note(HALF_IDLE_MS);
    return false;
  }

  /** Added partitions, a binding and a schedule are configuration too. */
  #isVacantTube(subscription: Subscription): boolean {
    const { engine, image } = this.#context;
    const { partition } = subscription;
    if (!engine.transient.has(partition.id.topicId)) return false;
    const isConfigured =
      image().topicsById.get(partition.id.topicId)?.partitions.length !== 1 ||
      image().routing.byDestination.has(partition.id.topic) ||
      (engine.leader(partition)?.notes.size ?? 0) > 0;
    if (isConfigured) engine.transient.keep(partition.id.topicId);
    return !isConfigured && isVacant(subscription);
  }

  async #deleteTubes(tubes: readonly Subscription[]): Promise<void> {
    const referenced = await this.#referenced(tubes.map(({ partition }) => partition.id.topic));
    const unused = tubes.filter(({ partition }) => !referenced.has(partition.id.topic));
    if (unused.length === 0) return;
    const targets = forwardingTargets(this.#context.image());
    for (const { partition } of unused)
      if (targets.has(partition.id.topic)) this.#context.engine.transient.keep(partition.id.topicId);
    await Promise.all(unused.map((tube) => this.#delete(tube, () => this.#isVacantTube(tube))));
  }

  /** A node that does not answer may use all of them. A fenced one has no clients. */
  async #referenced(names: readonly string[]): Promise<ReadonlySet<string>> {
    const { self, rpc, image } = this.#context;
    const others = [...image().brokers.values()].filter(({ node, fenced }) => node !== self && !fenced);
    const answers = await Promise.all(others.map(({ node }) => rpc.call(node, REFERENCED, names)));
    return new Set([...this.#referencedHere(names), ...answers.flatMap(({ value }) => value ?? names)]);
  }

  #referencedHere(names: readonly string[]): readonly string[] {
    const referenced = new Set(this.references());
    return names.filter((name) => referenced.has(name));
  }

  /** After a failure, the next check tries again. A backup that holds the partition must still find it. */
  async #delete({ partition }: Subscription, isDue: () => boolean): Promise<void> {
    const terms = this.#context.engine.transient.has(partition.id.topicId) ? ({ ifTransient: true } as const) : {};
    const deleted = await this.#deletions.deleteUnused(
      partition,
      () => (isDue() && !partition.isHeld ? null : IN_USE),
      terms,
    );
    if (deleted.kind === 'ok')
      this.#context.ports.log.log('info', 'unused queue deleted', { topic: partition.id.topic });
  }
}
