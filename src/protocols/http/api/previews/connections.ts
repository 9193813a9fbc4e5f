/** What closing connections stops, and the queues that it deletes: their exclusive ones, and those that lose their last consumer. */
import { REPORTS } from '../../peer-methods.ts';
import { gather } from '../gather.ts';
import type { ConnectionChoice, Holdings } from '../node-connections.ts';
import { statesOf, sum } from './contents.ts';
import { deletionEffects } from './deletions.ts';
import { counted } from './effects.ts';
import type { Effects } from './effects.ts';

const NAMED_MAX = 5;

export function noteExclusive(effects: Effects, all: readonly Holdings['exclusive'][]): void {
  const [count, messages] = [sum(all.map((each) => each.count)), sum(all.map((each) => each.messages))];
  if (count === 0) return;
  const names = all
    .flatMap(({ largest }) => largest.filter(({ topic }) => effects.mayDescribe(topic)))
    .sort((left, right) => right.messages - left.messages)
    .slice(0, NAMED_MAX)
    .map(({ name }) => name);
  const list = names.length === 0 ? '' : `: ${names.join(', ')}${names.length < count ? ', …' : ''}`;
  effects.indirect(
    'deletes',
    null,
    messages,
    `deletes ${counted(count, 'exclusive queue')} with ${counted(messages, 'message')}${list}`,
  );
}

function autoDeletions(effects: Effects, consumers: Holdings['consumers']): Promise<void> {
  const { routing, topicsByName } = effects.call.node.image();
  const candidates = [...Map.groupBy(consumers, ({ topic }) => topic)].flatMap(([name, own]) => {
    const [queue, topic] = [routing.queues.get(name), topicsByName.get(name)];
    if (topic === undefined || queue?.autoDelete !== true || queue.home !== null) return [];
    return { topic, stopped: sum(own.map(({ count }) => count)) };
  });
  return effects.each('queue', candidates, ({ topic, stopped }) =>
    effects.part(`the consumers of ${effects.label(topic.name)}`, topic.name, async () => {
      if ((await statesOf(effects, topic)).some((state) => state.consumers > stopped)) return;
      effects.indirect(
        'deletes',
        topic.name,
        null,
        `deletes ${effects.label(topic.name)} with its messages, because it is auto-delete and loses its last consumer`,
      );
      await deletionEffects(effects, [topic]);
    }),
  );
}

export async function closeEffects(effects: Effects, choice: ConnectionChoice): Promise<void> {
  const { reports, missingNodes } = await gather(effects.call.node, REPORTS.holdings, choice);
  for (const node of missingNodes)
    if (choice.user !== null || choice.ids.some((id) => id.startsWith(`${node}-`)))
      effects.unknown(`the connections of node ${node}`, 'it did not respond');
  const all = [...reports.values()];
  const consumers = all.flatMap((each) => each.consumers);
  const [stopped, held] = [sum(consumers.map(({ count }) => count)), sum(all.map((each) => each.unacknowledged))];
  if (stopped > 0)
    effects.direct(
      'stops',
      null,
      stopped,
      `stops ${counted(stopped, 'consumer')}, and returns ${counted(held, 'unacknowledged message')}`,
    );
  noteExclusive(
    effects,
    all.map(({ exclusive }) => exclusive),
  );
  await autoDeletions(effects, consumers);
}
