/** Sends the questions of one turn to each partition's leader in one call. */
import type { LeaderCall, PartitionRef } from '../../service/index.ts';
import type { OperationContext } from '../operation.ts';

const QUESTIONS_MAX = 512;
const TIMEOUT_MS = 5000;

interface Batch<Question, Answer> {
  readonly questions: Question[];
  readonly callers: ((answer: Answer | null) => void)[];
}

export class BatchedCall<Question, Answer> {
  readonly #context: OperationContext;
  readonly #call: LeaderCall<readonly Question[], readonly (Answer | null)[]>;
  readonly #open = new Map<string, Batch<Question, Answer>>();

  constructor(context: OperationContext, call: LeaderCall<readonly Question[], readonly (Answer | null)[]>) {
    this.#context = context;
    this.#call = call;
  }

  /** Null: there is no answer for now. A partition without a leader fails at once, so that it holds up no other work. */
  ask(target: PartitionRef, question: Question): Promise<Answer | null> {
    const { queues, clock } = this.#context;
    if (typeof queues.leaders.leaderOf(target) !== 'number') return Promise.resolve(null);
    const key = `${target.topicId}:${target.partition}`;
    const batch = this.#open.get(key) ?? { questions: [], callers: [] };
    if (batch.questions.length === 0) clock.defer(() => void this.#send(key, target, batch));
    if (batch.questions.push(question) < QUESTIONS_MAX) this.#open.set(key, batch);
    else this.#open.delete(key);
    return new Promise((resolve) => batch.callers.push(resolve));
  }

  async #send(key: string, target: PartitionRef, batch: Batch<Question, Answer>): Promise<void> {
    if (this.#open.get(key) === batch) this.#open.delete(key);
    const timeoutMs = TIMEOUT_MS + this.#context.queues.leaders.context.streams.allowanceMs;
    const result = await this.#call(target, batch.questions, timeoutMs);
    for (const [at, caller] of batch.callers.entries())
      caller(result.kind === 'ok' ? (result.value[at] ?? null) : null);
  }
}
