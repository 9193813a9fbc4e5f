/**
 * Refuses to add partitions to an ordered queue whose unfinished messages could be overtaken. The controller does not know the
 * messages, so the node that submits the command asks every leader first. A leader without such messages pauses its publishes until
 * its metadata has the new count. From then on it refuses what Flotilla's own senders have placed by the old one.
 */
import { millis } from '../../../raft/index.ts';
import type { CommandPort, CreatePartitions, ItemResult, Outcome } from '../../cluster/controller/index.ts';
import { ALLOW_REORDER, orderOf } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { refusesSends } from '../../partition/index.ts';
import { QUEUE_GROUP } from '../engine/index.ts';
import type { QueueEngine, QueueLeader } from '../engine/index.ts';
import type { AdminContext } from './idempotent-command.ts';
import { defineOnLeader, LEADERSHIP_LOST } from './leader-calls.ts';
import type { LeaderCall } from './queue-service.ts';
import type { Router } from './relay/router.ts';
import { OK, queueError } from './result.ts';
import type { QueueError, Result } from './result.ts';

const CHECK_MS = 5000;
const SUBMIT_MS = 5000;
/** Outlasts the check of the slowest leader and the command. It runs out only if the submitting node or the controller fails. */
const PAUSE_MS = 15_000;
const NOT_CURRENT = queueError('unavailable', 'the queue index is behind the log');
const NO_SPACE = queueError('full', 'a node is short of disk space, so sends may be held back');

interface CheckRequest {
  readonly attempt: string;
  /** The count to pause for; 0 only checks. */
  readonly count: number;
}

type Item = CreatePartitions['topics'][number];

interface GrowthCheckOptions extends Pick<AdminContext, 'untilApplied'> {
  readonly incarnation: string;
  readonly engine: () => QueueEngine;
}

function describeRefusal({ name }: Topic, { code, message }: QueueError): string {
  const allow = `set ${ALLOW_REORDER}=true on the topic to accept reordering`;
  const risk = 'which new messages in other partitions could overtake';
  if (code === 'conflict')
    return `${name} is ordered and ${message}, ${risk}: pause its senders until it has drained, or ${allow}`;
  if (code === 'unsupported')
    return `${name} is ordered, and a leader cannot check its messages: upgrade every node first`;
  return `${name} is ordered, and its unfinished messages could not be checked (${message}): try again, or ${allow}`;
}

export class GrowthCheck {
  readonly #router: Router;
  readonly #options: GrowthCheckOptions;
  readonly #check: LeaderCall<CheckRequest, null>;
  readonly #cancel: LeaderCall<string, null>;
  /** The functions that end the pauses of this node's leaders. */
  readonly #pauses = new Map<() => void, { readonly leader: QueueLeader; readonly attempt: string }>();
  #attempts = 0;

  constructor(router: Router, options: GrowthCheckOptions) {
    this.#router = router;
    this.#options = options;
    this.#check = defineOnLeader(router, options.engine, 'growth-check', this.#serveCheck.bind(this));
    this.#cancel = defineOnLeader(router, options.engine, 'growth-cancel', async (leader, attempt: string) => {
      for (const [resume, pause] of this.#pauses)
        if (pause.leader === leader && pause.attempt === attempt) this.#endPause(resume);
      return OK;
    });
  }

  async submit(
    commands: CommandPort,
    command: CreatePartitions,
    timeoutMs: number,
  ): Promise<Outcome<CreatePartitions>> {
    const checked = command.topics.map((item) => ({ item, topic: this.#orderedTopic(item) }));
    if (checked.every(({ topic }) => topic === null)) return commands.submit(command, millis(timeoutMs));
    const attempt = `${this.#options.incarnation}.${(this.#attempts += 1)}`;
    const refusals = await Promise.all(
      checked.map(
        async ({ item, topic }) =>
          topic && this.#refuse(topic, { attempt, count: command.validateOnly ? 0 : item.count }),
      ),
    );
    const topics = command.topics.filter((_item, at) => refusals[at] === null);
    const outcome: Outcome<CreatePartitions> =
      topics.length === 0
        ? { kind: 'answer', answer: [] }
        : await commands.submit({ ...command, topics }, millis(Math.min(timeoutMs, SUBMIT_MS)));
    // The command may still be applied, so the pauses stay.
    if (outcome.kind !== 'answer') return outcome;
    const decided = [...outcome.answer];
    const answer = refusals.flatMap((refusal) => refusal ?? decided.shift() ?? []);
    for (const [at, { topic }] of checked.entries())
      if (answer[at]?.kind === 'refused')
        for (const { topicId, index } of topic?.partitions ?? [])
          void this.#cancel({ topicId, partition: index }, attempt, CHECK_MS);
    return { ...outcome, answer };
  }

  /** Null if it needs no check. The controller refuses a client's growth of an importing topic, and a count that is no increase. */
  #orderedTopic({ name, count }: Item): Topic | null {
    const image = this.#router.context.image();
    const topic = image.topicsByName.get(name);
    if (topic === undefined || topic.importing !== undefined || count <= topic.partitions.length) return null;
    return topic.configs.get(ALLOW_REORDER) === 'true' || orderOf(image, topic) === null ? null : topic;
  }

  async #refuse(topic: Topic, request: CheckRequest): Promise<ItemResult | null> {
    const timeoutMs = CHECK_MS + this.#router.context.streams.allowanceMs;
    const results = await Promise.all(
      topic.partitions.map(({ topicId, index }) => this.#check({ topicId, partition: index }, request, timeoutMs)),
    );
    const errors = results.filter((result) => result.kind === 'error');
    const error = errors.find(({ code }) => code === 'conflict') ?? errors[0];
    if (error === undefined) return null;
    return { kind: 'refused', refusal: { reason: 'unsafe-change', message: describeRefusal(topic, error) } };
  }

  async #serveCheck(leader: QueueLeader, request: CheckRequest): Promise<Result> {
    if (refusesSends(leader.partition)) return NO_SPACE;
    let result: Result = NOT_CURRENT;
    await leader.until(() => {
      if (leader.closed || !leader.isCurrent) return false;
      const group = leader.groupWithOrderedBacklog();
      const whose = group === QUEUE_GROUP ? '' : ` of group ${group}`;
      result = group === null ? OK : queueError('conflict', `has unfinished messages${whose}`);
      if (group === null && request.count > 0) this.#pause(leader, request);
      return true;
    }, CHECK_MS);
    if (result !== OK) return result;
    // The acknowledgements that emptied it must be committed, and a deposed leader knows nothing of later messages.
    return (await leader.confirmLeadership()) ? OK : LEADERSHIP_LOST;
  }

  #pause(leader: QueueLeader, { attempt, count }: CheckRequest): void {
    const resume = leader.pausePublishes();
    const hasGrown = ({ topicsById }: MetadataImage): boolean =>
      (topicsById.get(leader.partition.id.topicId)?.partitions.length ?? count) >= count;
    this.#pauses.set(resume, { leader, attempt });
    void this.#options.untilApplied(hasGrown, PAUSE_MS).then(() => this.#endPause(resume));
  }

  #endPause(resume: () => void): void {
    if (this.#pauses.delete(resume)) resume();
  }
}
