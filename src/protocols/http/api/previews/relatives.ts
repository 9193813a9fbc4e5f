/** What the end of some jobs does to their trees: parents fail, and unfinished children are cancelled, up and down all levels. */
import { messageId, parseMessageId } from '../../../../client/index.ts';
import type { ListedChild, TreeNode } from '../../../../client/index.ts';
import { queueMode } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { subscriptionStates } from '../../../../operations/queue-state/index.ts';
import { FeatureLevel } from '../../../../platform/feature-level/index.ts';
import type { Result } from '../../../../queue/service/index.ts';
import { REPORTS } from '../../peer-methods.ts';
import { wholeView } from './contents.ts';
import { counted, HIDDEN_QUEUE } from './effects.ts';
import type { Effects } from './effects.ts';

/** The jobs that the change itself ends. */
export interface Ending {
  readonly includes: (id: string, state: string) => boolean;
  /** Their queue is deleted, which also loses the outcomes of finished children. */
  readonly losesOutcomes?: true;
  /** Only some of them may end, so all counts are upper bounds. */
  readonly isUncertain?: boolean;
}

const WHAT = 'the effects on parent and child jobs';

export const topicOfJob = (id: string): string => id.slice(0, id.indexOf(':'));

const isUnfinished = ({ state }: ListedChild): boolean => !['completed', 'failed', 'forwarding'].includes(state);

/** It reads as the node, because a change also reaches the queues that its caller may not read. */
class TreeWalk {
  /** Some jobs were not examined. */
  isPartial = false;
  readonly #effects: Effects;
  readonly #ending: Ending;
  readonly #nodes = new Map<string, Promise<TreeNode | null>>();
  readonly #children = new Map<string, Promise<readonly ListedChild[]>>();
  readonly #ended = new Set<string>();
  readonly #failed = new Set<string>();
  readonly #cancelled = new Set<string>();
  readonly #continuing = new Set<string>();

  constructor(effects: Effects, ending: Ending) {
    this.#effects = effects;
    this.#ending = ending;
  }

  /** The job ends without success. */
  async end(id: string): Promise<void> {
    if (this.#ended.has(id)) return;
    this.#ended.add(id);
    const node = await this.#node(id);
    const children = node?.wait == null ? [] : (await this.#childrenOf(id)).filter(isUnfinished);
    for (const child of children) if (!this.#ending.includes(child.id, child.state)) this.#cancelled.add(child.id);
    const waiting = children.filter(({ state }) => state === 'waiting');
    await this.#effects.each('job', waiting, (child) => this.end(child.id));
    if (node?.parent != null) await this.#loseChild(node.parent);
  }

  /** @param child any one of a batch of children */
  async checkBatch(child: string): Promise<void> {
    const parent = (await this.#node(child))?.parent ?? null;
    if (parent === null) return;
    const { includes, losesOutcomes = false } = this.#ending;
    const isHit = (each: ListedChild): boolean =>
      includes(each.id, each.state) && (losesOutcomes || isUnfinished(each));
    if ((await this.#childrenOf(parent)).some(isHit)) await this.#loseChild(parent, losesOutcomes);
  }

  report(): void {
    // A job whose child and whose parent both end may meet either fate first.
    const cancelled = this.#cancelled.difference(this.#failed);
    const continuing = this.#continuing.difference(this.#cancelled);
    this.#report('fails', this.#failed, 'parent job', (jobs) => `fails ${jobs}`);
    this.#report('deletes', cancelled, 'child job', (jobs) => `cancels ${jobs}, even if running`);
    this.#report('warning', continuing, 'parent job', (jobs) => `lets ${jobs} go on with a failed child`);
  }

  #report(
    kind: 'fails' | 'deletes' | 'warning',
    ids: ReadonlySet<string>,
    noun: string,
    text: (jobs: string) => string,
  ): void {
    const effects = this.#effects;
    const bound = this.#ending.isUncertain === true ? 'up to ' : '';
    const queues = Map.groupBy(ids, (id) => (effects.mayDescribe(topicOfJob(id)) ? topicOfJob(id) : null));
    for (const [topic, { length }] of queues) {
      const jobs = `${bound}${counted(length, noun)}${this.isPartial ? ' or more' : ''}`;
      effects.indirect(kind, topic, length, text(`${jobs} in ${topic === null ? HIDDEN_QUEUE : effects.label(topic)}`));
    }
  }

  /** A parent whose wait is over still needs the outcomes. */
  async #loseChild(parent: string, losesOutcome = false): Promise<void> {
    if (this.#ended.has(parent) || this.#ending.includes(parent, 'waiting')) return;
    const wait = (await this.#node(parent))?.wait;
    if (wait == null || (wait.deadline === null && !losesOutcome)) return;
    if (wait.onFailure === 'continue') return void this.#continuing.add(parent);
    this.#failed.add(parent);
    await this.end(parent);
  }

  /** Null also for a job whose queue has been deleted. An error may name a hidden queue, so it is not passed on. */
  #valueOf<Value>(result: Result<Value>): Value | null {
    if (result.kind === 'ok') return result.value;
    if (result.code !== 'not-found' && result.code !== 'stale')
      this.#effects.unknown(WHAT, 'a queue of a tree could not be read');
    return null;
  }

  #node(id: string): Promise<TreeNode | null> {
    return this.#nodes.getOrInsertComputed(id, async () => {
      const place = parseMessageId(id);
      if (place === null) return null;
      const request = { partition: place.partition, offsets: [place.offset] };
      const { internal } = this.#effects.call.node.operations;
      return this.#valueOf(await internal.run('tree', { topic: place.topic }, request))?.[0] ?? null;
    });
  }

  #childrenOf(id: string): Promise<readonly ListedChild[]> {
    return this.#children.getOrInsertComputed(id, async () => {
      const [place, all] = [parseMessageId(id), [] as ListedChild[]];
      const { internal } = this.#effects.call.node.operations;
      while (place !== null) {
        const request = { partition: place.partition, offset: place.offset, from: all.length, withResults: false };
        const page = this.#valueOf(await internal.run('children', { topic: place.topic }, request));
        all.push(...(page?.children ?? []));
        if (page === null || page.children.length === 0 || all.length >= page.total) break;
      }
      return all;
    });
  }
}

export function relativesOfJob(effects: Effects, id: string): Promise<void> {
  return effects.part(WHAT, null, async () => {
    const walk = new TreeWalk(effects, { includes: (each) => each === id });
    await walk.end(id);
    walk.report();
  });
}

/** The waiting jobs of a queue, and one child of each batch of children that it holds. */
async function linkedJobs(effects: Effects, queue: Topic) {
  // This waits for leaders that are still loading. One that does not respond is found missing below.
  await subscriptionStates(wholeView(effects), queue);
  const { name: topic, partitions } = queue;
  const leaders = new Set(partitions.flatMap(({ leader }) => leader ?? []));
  const calls = [...leaders].map((leader) => effects.call.node.rpc.call(leader, REPORTS.linkedJobs, topic));
  const reports = (await Promise.all(calls)).flatMap((result) => (result.kind === 'ok' ? result.value : []));
  const missing = partitions.length - new Set(reports.map(({ partition }) => partition)).size;
  if (missing > 0) effects.unknown(WHAT, `no leader responded for ${counted(missing, 'partition')}`);
  const isCut = reports.some(({ isComplete }) => !isComplete);
  if (isCut) effects.unknown(WHAT, 'there are more than are counted here');
  const ids = (field: 'waiting' | 'children'): readonly string[] =>
    reports.flatMap((each) => each[field].map((offset) => messageId({ topic, partition: each.partition, offset })));
  return { waiting: ids('waiting'), children: ids('children'), isPartial: isCut || missing > 0 };
}

export function relativesOfQueues(effects: Effects, topics: readonly Topic[], ending: Ending): Promise<void> {
  return effects.part(WHAT, null, async () => {
    const queues = topics.filter((topic) => queueMode(topic) === 'queue' && topic.importing === undefined);
    if (queues.length > 0 && effects.call.node.image().featureLevel < FeatureLevel.V10)
      return effects.unknown(WHAT, 'this needs feature level 10');
    const walk = new TreeWalk(effects, ending);
    await effects.each('queue', queues, async (queue) => {
      const { waiting, children, isPartial } = await linkedJobs(effects, queue);
      walk.isPartial ||= isPartial;
      const parents = waiting.filter((id) => ending.includes(id, 'waiting'));
      await Promise.all([
        effects.each('parent job', parents, (id) => walk.end(id)),
        effects.each('parent job', children, (id) => walk.checkBatch(id)),
      ]);
    });
    walk.report();
  });
}
