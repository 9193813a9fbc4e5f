/** `client.atomically`: runs the callback, commits what it has collected in one request, and tells its jobs the outcome. */
import { sleep } from '../../platform/ports/index.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { OutgoingRecord } from '../producer.ts';
import { CommitCall } from '../queue/commit-call.ts';
import type { CommitResponse } from '../queue/commit-call.ts';
import { checkFunction } from './arguments.ts';
import { AtomicDraft } from './atomic-draft.ts';
import type { DraftContent } from './atomic-draft.ts';
import type { AtomicTransaction } from './atomic-types.ts';
import type { Enlistment } from './held-message.ts';
import { messageId } from './message.ts';
import type { QueueContext } from './queue-handles.ts';
import type { Sent } from './topic-types.ts';

const RENEW_MS_MAX = 1000;

function sentOf({ topic }: OutgoingRecord, { partition = -1, offset = -1 } = {}): Sent {
  return { id: messageId({ topic, partition, offset }), topic, partition, offset };
}

export class AtomicCommits {
  readonly #context: QueueContext;
  readonly #running = new Set<Promise<unknown>>();
  /** Its own connections, because a commit that waits for a failover would delay every later response. */
  #kafka: KafkaClient | null = null;

  constructor(context: QueueContext) {
    this.#context = context;
  }

  async run<Value>(build: (tx: AtomicTransaction) => Value | PromiseLike<Value>): Promise<Value> {
    checkFunction('the argument of atomically', build);
    const content: DraftContent = { sends: [], acks: [], errors: [], isOpen: true };
    try {
      const value = await build(new AtomicDraft(this.#context, content));
      content.isOpen = false;
      if (content.errors.length > 0) throw content.errors[0];
      if (content.sends.length + content.acks.length === 0) return value;
      const committing = this.#commit(content);
      this.#running.add(committing);
      const { node } = await committing.finally(() => this.#running.delete(committing));
      for (const ack of content.acks) ack.committed(node);
      return value;
    } catch (error) {
      content.isOpen = false;
      for (const ack of content.acks) ack.failed(error);
      throw error;
    } finally {
      // One read of the socket answers many handlers, which may all compute next.
      if (content.acks.length > 0) await this.#context.pacer.turn(content);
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

  #commit(content: DraftContent): Promise<CommitResponse> {
    const kafka = (this.#kafka ??= this.#context.kafka.fork());
    const acks = content.acks.map((ack) => ack.begin());
    const sends = content.sends.map(({ record }) => record);
    const topics = new Set(content.sends.flatMap(({ record, isQueue }) => (isQueue ? [] : record.topic)));
    // It starts after the tracer has added its headers.
    const response = Promise.resolve().then(() => new CommitCall(kafka, { sends, acks, topics }).run());
    const received = content.acks.filter((_job, at) => acks[at]?.session === null);
    if (received.length > 0) void this.#keepLocks(received, response);
    const tracer = this.#context.findTracer();
    const spans = content.sends.flatMap(({ record, isQueue }, at) => {
      if (tracer === null || !isQueue) return [];
      return tracer.send(record, async (traced) => {
        sends[at] = traced;
        return sentOf(record, (await response).messages[at]);
      });
    });
    return Promise.all([response, ...spans]).then(([committed]) => committed);
  }
}
