/** `client.atomically`: runs the callback, commits what it has collected in one request, and tells its jobs the outcome. */
import { sleep } from '../../platform/ports/index.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { OutgoingRecord } from '../producer.ts';
import { CommitCall } from '../queue/commit-call.ts';
import type { CommitAck, CommitPosition, CommitResponse } from '../queue/commit-call.ts';
import { CommitError } from '../queue/commit-error.ts';
import { CommitSessions } from '../queue/commit-sessions.ts';
import { checkFunction } from './arguments.ts';
import { AtomicDraft } from './atomic-draft.ts';
import type { DraftContent, DraftSend } from './atomic-draft.ts';
import { withoutHeldIds, withoutRepeatedIds } from './atomic-duplicates.ts';
import type { AtomicTransaction } from './atomic-types.ts';
import type { Enlistment } from './jobs/held-message.ts';
import { messageId } from './message.ts';
import type { QueueContext } from './jobs/queue-handles.ts';
import type { Sent } from './topics/topic-types.ts';

const RENEW_MS_MAX = 1000;

interface Committed {
  readonly node: number;
  /** It lacks the duplicates that were left out. */
  readonly positions: ReadonlyMap<DraftSend, CommitResponse['messages'][number] | undefined>;
}

function sentOf({ topic }: OutgoingRecord, { partition = -1, offset = -1 } = {}): Sent {
  if (offset < 0) return { id: null, topic, partition, offset: null };
  return { id: messageId({ topic, partition, offset }), topic, partition, offset };
}

export class AtomicCommits {
  readonly #context: QueueContext;
  readonly #sessions: CommitSessions;
  readonly #running = new Set<Promise<unknown>>();
  /** Its own connections, so that a commit's lookups do not wait behind the client's other requests. */
  #kafka: KafkaClient | null = null;

  constructor(context: QueueContext) {
    this.#context = context;
    this.#sessions = new CommitSessions(context.kafka.ports.random);
  }

  async run<Value>(build: (tx: AtomicTransaction) => Value | PromiseLike<Value>): Promise<Value> {
    checkFunction('the argument of atomically', build);
    const content: DraftContent = { sends: [], acks: [], positions: new Set(), errors: [], isOpen: true };
    return this.#run(content, () => build(new AtomicDraft(this.#context, content)));
  }

  /** The commit begins at once, so no later settlement of the job comes first. */
  sendChildren(job: Enlistment, children: readonly OutgoingRecord[]): Promise<void> {
    const sends = children.map((record) => ({ record, isQueue: true }));
    return this.#run({ sends, acks: [job], positions: new Set(), errors: [], isOpen: false }, () => undefined);
  }

  async #run<Value>(content: DraftContent, build: () => Value | PromiseLike<Value>): Promise<Value> {
    try {
      const value = content.isOpen ? await build() : (undefined as Value);
      content.isOpen = false;
      if (content.errors.length > 0) throw content.errors[0];
      for (const position of content.positions) position.check();
      if (content.sends.length + content.acks.length + content.positions.size === 0) return value;
      const committing = this.#commit(content);
      this.#running.add(committing);
      const { node } = await committing.finally(() => this.#running.delete(committing));
      for (const ack of content.acks) ack.committed(node);
      for (const position of content.positions) position.end(null);
      return value;
    } catch (error) {
      content.isOpen = false;
      for (const ack of content.acks) ack.failed(error);
      for (const position of content.positions) position.end({ error });
      throw error;
    } finally {
      // One read of the socket answers many handlers, which may all compute next.
      if (content.acks.length + content.positions.size > 0) await this.#context.pacer.turn(content);
    }
  }

  /** Resolves once the commits that have begun have their outcomes. */
  async flush(): Promise<void> {
    await Promise.allSettled(this.#running);
  }

  /** Only a prepared ack pins its lock, and a commit may first wait seconds for a coordinator. A worker renews its own locks. */
  async #keepLocks(jobs: readonly Enlistment[], response: Promise<unknown>): Promise<void> {
    const everyMs = Math.ceil(Math.min(RENEW_MS_MAX, ...jobs.map(({ lockMs }) => lockMs / 3)));
    const timers = new Set<() => void>();
    const ended = Promise.allSettled([response]).then(() => true);
    while ((await Promise.race([ended, sleep(this.#context.kafka.ports.clock, everyMs, timers)])) !== true)
      await Promise.all(jobs.map((job) => job.renew()));
    for (const cancel of timers) cancel();
  }

  /** A full queue refuses a job before it looks at its id, so the commit is tried again without its duplicates. */
  async #send(
    sends: readonly DraftSend[],
    acks: readonly CommitAck[],
    positions: readonly CommitPosition[],
  ): Promise<Committed> {
    const kafka = (this.#kafka ??= this.#context.kafka.fork());
    const topics = new Set(sends.flatMap(({ record, isQueue }) => (isQueue ? [] : record.topic)));
    const request = { sends: sends.map(({ record }) => record), acks, positions, topics };
    try {
      const { node, messages } = await new CommitCall(kafka, this.#sessions, request).run();
      return { node, positions: new Map(sends.map((send, at) => [send, messages[at]])) };
    } catch (error) {
      const isFull = error instanceof CommitError && error.outcome === 'aborted' && error.code === 'POLICY_VIOLATION';
      const rest = isFull ? await withoutHeldIds(kafka, sends, acks) : sends;
      if (rest.length === sends.length) throw error;
      return rest.length + acks.length + positions.length === 0
        ? { node: -1, positions: new Map() }
        : this.#send(rest, acks, positions);
    }
  }

  #commit(content: DraftContent): Promise<Committed> {
    const acks = content.acks.map((ack) => ack.begin());
    // It starts after the tracer has added its headers.
    const response = Promise.all([...content.positions].map((position) => position.begin())).then((positions) =>
      this.#send(withoutRepeatedIds(content.sends), acks, positions),
    );
    const received = content.acks.filter((_job, at) => acks[at]?.session === null);
    if (received.length > 0) void this.#keepLocks(received, response);
    const tracer = this.#context.findTracer();
    const spans = content.sends.flatMap((send) => {
      if (tracer === null || !send.isQueue) return [];
      return tracer.send(send.record, async (traced) => {
        send.record = traced;
        return sentOf(traced, (await response).positions.get(send));
      });
    });
    return Promise.all([response, ...spans]).then(([committed]) => committed);
  }
}
