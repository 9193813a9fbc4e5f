/** What the deletion of a virtual host takes with it: its queues, also the exclusive ones, and the messages that it delays. */
import { noteExclusive } from './connections.ts';
import { sum } from './contents.ts';
import { deletionEffects } from './deletions.ts';
import { counted } from './effects.ts';
import type { Effects } from './effects.ts';
import { noteDelayed } from './routing.ts';

async function exclusiveEffects(effects: Effects, vhost: string): Promise<void> {
  const { node } = effects.call;
  await node.routing.syncTable();
  const queues = [...node.image().routing.queues.values()].filter((each) => each.vhost === vhost && each.home !== null);
  const statistics = await node.routing.statistics(queues);
  // The error names a queue, which the caller may have no right to describe.
  if (statistics.kind === 'error')
    return effects.unknown(`the messages of ${counted(queues.length, 'exclusive queue')}`, 'a node did not respond');
  const largest = queues.flatMap(({ name, topic }, at) => {
    const counts = statistics.value[at];
    return counts ? { name, topic, messages: counts.messages + counts.unacknowledged } : [];
  });
  noteExclusive(effects, [{ count: largest.length, messages: sum(largest.map(({ messages }) => messages)), largest }]);
}

export async function vhostEffects(effects: Effects, vhost: string): Promise<void> {
  const { topicsByName, routing } = effects.call.node.image();
  // Also of an auto-delete exchange: they outlast it, but not its virtual host.
  for (const exchange of routing.exchanges.values())
    if (exchange.vhost === vhost && exchange.type === 'x-delayed-message') noteDelayed(effects, exchange);
  const queues = [...routing.queues.values()].filter((each) => each.vhost === vhost && each.home === null);
  const topics = queues.flatMap(({ topic }) => topicsByName.get(topic) ?? []);
  await Promise.all([
    deletionEffects(effects, topics),
    effects.part('the exclusive queues', null, () => exclusiveEffects(effects, vhost)),
  ]);
}
