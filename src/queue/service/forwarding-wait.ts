/**
 * Gives the dead letters of a topic time to reach their targets before an unconditional deletion. The wait is bounded and a
 * partition without a leader is skipped, so that an operator can always delete a topic.
 */
import { millis } from '../../../raft/index.ts';
import type { CommandPort, Outcome } from '../../cluster/controller/index.ts';
import { queueMode } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { QueueEngine, QueueLeader } from '../engine/index.ts';
import { FORWARDING_WAIT_MS } from '../engine/index.ts';
import { defineOnLeader, LEADERSHIP_LOST } from './leader-calls.ts';
import type { LeaderCall } from './queue-service.ts';
import type { Router } from './relay/router.ts';
import { ok } from './result.ts';
import type { Result } from './result.ts';

type Command = Parameters<CommandPort['submit']>[0];

/** Time for the leader's response, after its own wait. */
const RESPONSE_MS = 500;

/** A conditional deletion has waited already. */
function topicsDeletedBy(image: MetadataImage, command: Command): readonly (Topic | undefined)[] {
  if (command.kind === 'delete-topics')
    return command.topics.map((ref) =>
      ref.kind === 'id' ? image.topicsById.get(ref.id) : image.topicsByName.get(ref.name),
    );
  if (command.kind !== 'change-routing') return [];
  const { change, instance = '', partitions } = command;
  if (change?.kind === 'delete-queue' && partitions === undefined) return [image.topicsById.get(instance)];
  if (change?.kind !== 'delete-vhost') return [];
  const queues = [...image.routing.queues.values()].filter(({ vhost }) => vhost === change.vhost);
  return queues.map(({ topic }) => image.topicsByName.get(topic));
}

async function serveWait(leader: QueueLeader, waitMs: number): Promise<Result<number>> {
  const count = (): number => leader.subscriptions().reduce((sum, each) => sum + each.stats().counts.forwarding, 0);
  await leader.until(() => !leader.groups().some((group) => leader.isForwarding(group)), waitMs);
  return leader.closed ? LEADERSHIP_LOST : ok(count());
}

export class ForwardingWait {
  readonly #router: Router;
  readonly #log: LogSink;
  /** Resolves to the number of messages that are left. */
  readonly #wait: LeaderCall<number, number>;

  constructor(router: Router, engine: () => QueueEngine, log: LogSink) {
    this.#router = router;
    this.#log = log;
    this.#wait = defineOnLeader(router, engine, 'await-forwarding', serveWait);
  }

  /** Submits the command, after the wait if it deletes a queue or a topic with subscriptions. */
  submit<C extends Command>(commands: CommandPort, command: C, timeoutMs: number): Promise<Outcome<C>> {
    const { image, clock } = this.#router.context;
    const topics = new Set(
      topicsDeletedBy(image(), command).flatMap((topic) => (topic && queueMode(topic) ? topic : [])),
    );
    if (topics.size === 0) return commands.submit(command, millis(timeoutMs));
    const started = clock.now();
    const waitMs = Math.min(FORWARDING_WAIT_MS, timeoutMs / 2);
    return Promise.all([...topics].map((topic) => this.#waitFor(topic, waitMs))).then(() =>
      commands.submit(command, millis(Math.max(timeoutMs - (clock.now() - started), timeoutMs / 2))),
    );
  }

  async #waitFor({ name, partitions }: Topic, waitMs: number): Promise<void> {
    const led = partitions.filter(({ leader }) => leader !== null);
    const timeoutMs = waitMs + RESPONSE_MS + this.#router.context.streams.allowanceMs;
    const results = await Promise.all(
      led.map(({ topicId, index }) => this.#wait({ topicId, partition: index }, waitMs, timeoutMs)),
    );
    const messages = results.reduce((sum, result) => sum + (result.kind === 'ok' ? result.value : 0), 0);
    if (messages > 0)
      this.#log.log('warn', 'deleting a topic with messages that could not be forwarded', { topic: name, messages });
  }
}
