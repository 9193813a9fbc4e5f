/** Calls a consumer's hooks. Each `onAssigned` that succeeds is followed by one `onRevoked`. */
import { partitionName } from '../../leader-requests.ts';
import { integer, invalid, text } from '../arguments.ts';
import type { Failure } from './handler-call.ts';
import { retryPauseMs } from './handler-loop.ts';
import type { PartitionRunner } from './partition-runner.ts';
import type { RunnerContext } from './runner-context.ts';
import { OVERDUE_MS } from './running-calls.ts';
import type { AssignedPartition, ConsumeOptions, Position, TopicMessage } from './topic-types.ts';

export type Hooks = Pick<ConsumeOptions, 'onAssigned' | 'onRevoked' | 'onDeadLetter'>;

/** By partition name. */
function offsetsOf(result: unknown): ReadonlyMap<string, number> {
  const positions = result ?? [];
  if (!Array.isArray(positions))
    throw invalid('the result of onAssigned', 'undefined or an array of { topic, partition, offset }', result);
  return new Map(
    positions.map((position: Partial<Position> | null | undefined) => [
      partitionName({
        topic: text('a topic from onAssigned', position?.topic),
        partition: integer('a partition from onAssigned', position?.partition, 0, 0x7fff_ffff),
      }),
      integer('an offset from onAssigned', position?.offset, 0, Number.MAX_SAFE_INTEGER),
    ]),
  );
}

const placeOf = ({ topic, topicId, partition }: PartitionRunner): AssignedPartition => ({
  topic,
  topicId: topicId ?? '',
  partition,
});

export class PartitionHooks {
  readonly #hooks: Hooks;
  readonly #context: RunnerContext;
  #assigned: readonly PartitionRunner[] | null = null;

  constructor(hooks: Hooks, context: RunnerContext) {
    this.#hooks = hooks;
    this.#context = context;
  }

  get areSet(): boolean {
    return this.#hooks.onAssigned !== undefined || this.#hooks.onRevoked !== undefined;
  }

  /** Retries until the hook succeeds, or a stop or a rebalance is due. A seek in the meantime overrides its offsets. */
  async assign(runners: readonly PartitionRunner[]): Promise<void> {
    const [context, { onAssigned }] = [this.#context, this.#hooks];
    const moves = runners.map((runner) => runner.moves);
    const place = async (): Promise<void> => {
      const offsets = offsetsOf(await onAssigned?.(runners.map(placeOf)));
      for (const [at, runner] of runners.entries()) {
        const offset = offsets.get(partitionName(runner));
        const isThere = offset === runner.position && runner.lookup === null && runner.isIdle;
        if (offset !== undefined && !isThere && runner.moves === moves[at]) runner.moveTo(offset);
      }
    };
    for (let failures = 0; this.areSet && !context.isInterrupted(); failures += 1) {
      if (await this.#call('onAssigned', place)) return void (this.#assigned = runners);
      await context.wakeup.until(() => context.isInterrupted(), retryPauseMs(failures));
    }
  }

  /** A failure is reported and not retried, because the group is waiting. */
  async revoke(): Promise<void> {
    const [runners, { onRevoked }] = [this.#assigned, this.#hooks];
    this.#assigned = null;
    if (runners !== null) await this.#call('onRevoked', async () => void (await onRevoked?.(runners.map(placeOf))));
  }

  /** Resolves to false after reporting a failure. */
  async deadLetter(message: TopicMessage, error: unknown): Promise<boolean> {
    const { onDeadLetter } = this.#hooks;
    if (onDeadLetter === undefined) return true;
    return this.#call('onDeadLetter', async () => void (await onDeadLetter(message, error)), message);
  }

  /** Resolves to false after reporting a failure. */
  async #call(name: string, hook: () => Promise<void>, ...about: [TopicMessage?]): Promise<boolean> {
    const { onError, setTimer } = this.#context;
    const overdue = `${name} has been running for ${OVERDUE_MS / 60_000} minutes, and the consumer waits for it`;
    const timer = setTimer(OVERDUE_MS, () => onError(new Error(overdue), ...about));
    const failure = await hook().then(
      () => null,
      (error: unknown): Failure => ({ error }),
    );
    timer.cancel();
    if (failure !== null) onError(failure.error, ...about);
    return failure === null;
  }
}
