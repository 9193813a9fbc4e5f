/** What the deletion of topics and queues, or a purge, takes with it. */
import { queueMode } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { DEFAULT_RESULTS_MS } from '../../../../message/index.ts';
import type { FinishedState } from '../../../../message/index.ts';
import { deadLetterSources } from '../../../../operations/queue-state/index.ts';
import { subscriptionPolicy } from '../../../../queue/engine/index.ts';
import type { Operations } from '../../../../queue/operations/index.ts';
import { ApiError } from '../api-error.ts';
import { valueOf, viewOf } from '../queue-calls.ts';
import { historyOf, messagesIn, offsetsBefore, sourceLabel, statesOf, sum, wholeView } from './contents.ts';
import { counted, grouped } from './effects.ts';
import type { Effects } from './effects.ts';
import { relativesOfQueues, topicOfJob } from './relatives.ts';

const NAMED_MAX = 5;
const FINISHED_PAGES_MAX = 10;

function listed(names: readonly string[]): string {
  return `${names.slice(0, NAMED_MAX).join(', ')}${names.length > NAMED_MAX ? ', …' : ''}`;
}

async function recordsOf(effects: Effects, topic: Topic): Promise<void> {
  const count = sum(await offsetsBefore(effects, topic, 'latest'));
  const where = `${effects.label(topic.name)}${topic.tier === undefined ? '' : ', also from the store'}`;
  effects.direct('deletes', topic.name, count, `deletes the records at ${counted(count, 'offset')} of ${where}`);
}

/** @param only one subscription */
export async function unfinishedOf(effects: Effects, topic: Topic, only?: string): Promise<void> {
  for (const state of await statesOf(effects, topic)) {
    if (state.group !== (only ?? state.group)) continue;
    const [count, label] = [messagesIn(state), sourceLabel(effects, topic.name, state.group)];
    effects.direct('deletes', topic.name, count, `deletes ${counted(count, 'unfinished message')} of ${label}`);
    if (state.consumers > 0)
      effects.direct('stops', topic.name, state.consumers, `stops ${counted(state.consumers, 'consumer')} of ${label}`);
  }
}

async function finishedOf(
  operations: Operations,
  source: { readonly topic: string; readonly group: string },
  state: FinishedState,
): Promise<{ readonly count: number; readonly text: string }> {
  let [count, cursor] = [0, undefined as string | null | undefined];
  for (let pages = 0; cursor !== null && pages < FINISHED_PAGES_MAX; pages += 1) {
    const page = valueOf(await operations.run('list', source, { states: [state], max: 1000, cursor }));
    count += page.jobs.length;
    ({ cursor } = page);
  }
  return { count, text: `${cursor === null ? '' : 'at least '}${counted(count, `${state} job`)}` };
}

/** A queue's history, and the outcomes that it keeps for longer than that. */
async function keptOf(effects: Effects, topic: Topic): Promise<void> {
  const [{ node }, source, label] = [effects.call, { topic: topic.name, group: '' }, effects.label(topic.name)];
  const { historyMs, resultsMs } = subscriptionPolicy(node.image(), topic, '');
  const history = historyMs ? await historyOf(effects, source) : null;
  if (history?.count)
    effects.direct('deletes', topic.name, history.count, `deletes ${history.text} from the history of ${label}`);
  if ((resultsMs ?? DEFAULT_RESULTS_MS) <= (historyMs ?? 0)) return;
  const { count, text } = await finishedOf(node.operations.internal, source, 'completed');
  if (count > 0)
    effects.direct('deletes', topic.name, count, `deletes the outcomes and results of ${text} of ${label}`);
}

async function schedulesOf(effects: Effects, { name: topic }: Topic): Promise<void> {
  const all = valueOf(await effects.call.node.operations.internal.run('listSchedules', { topic }));
  if (all.length === 0) return;
  const names = effects.mayDescribe(topic) ? `: ${listed(all.map(({ name }) => name))}` : '';
  effects.indirect(
    'stops',
    topic,
    all.length,
    `deletes ${counted(all.length, 'schedule')} of ${effects.label(topic)}${names}`,
  );
}

function noteSources(effects: Effects, { name }: Topic, deleted: ReadonlySet<string>): void {
  const sources = deadLetterSources(wholeView(effects), name).filter((source) => !deleted.has(source));
  if (sources.length === 0) return;
  const names = listed([...new Set(sources.map((source) => effects.label(source)))]);
  effects.direct(
    'warning',
    name,
    null,
    `deletes the dead letters of ${names} with it, so those jobs cannot be retried`,
  );
}

export async function deletionEffects(effects: Effects, topics: readonly Topic[]): Promise<void> {
  const names = new Set(topics.map(({ name }) => name));
  const ofTopic = async (topic: Topic): Promise<void> => {
    const part = (what: string, work: (effects: Effects, topic: Topic) => Promise<void>): Promise<void> =>
      effects.part(`the ${what} of ${effects.label(topic.name)}`, topic.name, () => work(effects, topic));
    // A queue that is being copied or restored has only its log.
    const mode = topic.importing === undefined ? queueMode(topic) : null;
    await Promise.all([
      mode !== 'queue' && part('records', recordsOf),
      mode !== null && part('messages', unfinishedOf),
      mode === 'queue' && part('finished jobs', keptOf),
      mode !== null && part('schedules', schedulesOf),
    ]);
    noteSources(effects, topic, names);
  };
  await Promise.all([
    effects.each('topic', topics, ofTopic),
    relativesOfQueues(effects, topics, { includes: (id) => names.has(topicOfJob(id)), losesOutcomes: true }),
  ]);
}

export interface Purge {
  readonly group: string;
  /** Of unfinished messages. */
  readonly states: readonly string[];
  /** Only those beyond some age go. */
  readonly isPartial: boolean;
}

export async function purgeEffects(effects: Effects, topic: Topic, { group, states, isPartial }: Purge): Promise<void> {
  const { name } = topic;
  const label = sourceLabel(effects, name, group);
  const own = async (): Promise<void> => {
    const state = (await statesOf(effects, topic)).find((each) => each.group === group);
    if (state === undefined) throw new ApiError(404, 'there is no such subscription');
    const count = messagesIn(state, states);
    const parts = states.flatMap((each) => (state.states[each] ? `${grouped(state.states[each])} ${each}` : []));
    const messages = `${isPartial ? 'up to ' : ''}${counted(count, 'message')}`;
    effects.direct(
      'deletes',
      name,
      count,
      `discards ${messages} of ${label}${count === 0 ? '' : `: ${parts.join(', ')}`}`,
    );
  };
  const includes = (id: string, state: string): boolean => topicOfJob(id) === name && states.includes(state);
  await Promise.all([
    effects.part(`the messages of ${label}`, name, own),
    relativesOfQueues(effects, [topic], { includes, isUncertain: isPartial }),
  ]);
}

export function finishedEffects(
  effects: Effects,
  { name: topic }: Topic,
  { group, isPartial }: Purge,
  state: FinishedState,
): Promise<void> {
  return effects.part(`the ${state} jobs`, topic, async () => {
    const { count, text } = await finishedOf(viewOf(effects.call).operations, { topic, group }, state);
    const jobs = `${text} of ${sourceLabel(effects, topic, group)}`;
    effects.direct('deletes', topic, count, `discards ${isPartial ? 'the older ones among ' : ''}${jobs}`);
  });
}

export function erasureEffects(effects: Effects, { name: topic }: Topic, group: string): Promise<void> {
  return effects.part('the size of the history', topic, async () => {
    const { count, text } = await historyOf(effects, { topic, group });
    effects.direct('deletes', topic, count, `erases ${text} of ${sourceLabel(effects, topic, group)}`);
  });
}
