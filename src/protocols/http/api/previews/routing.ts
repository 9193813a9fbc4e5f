/** What goes with an exchange, a binding or a queue in the routing table, and what loses its route. */
import { applyRouting, exchangeSettings, queueSettings } from '../../../../cluster/metadata/routing/index.ts';
import { builtInExchanges } from '../../../../cluster/metadata/routing/index.ts';
import type { Exchange, RoutingChange } from '../../../../cluster/metadata/routing/index.ts';
import { exchangeResource } from '../../../../queue/routing/index.ts';
import { counted } from './effects.ts';
import type { Effects } from './effects.ts';

export type Removal = Extract<RoutingChange, { readonly kind: 'delete-exchange' | 'unbind' | 'delete-queue' }>;

function labelOf(effects: Effects, { vhost, name }: Exchange): string {
  const resource = exchangeResource(effects.call.node.security.crypto, vhost, name);
  return effects.mayDescribe(resource) ? `exchange ${name}` : 'an exchange that you may not describe';
}

export function noteDelayed(effects: Effects, exchange: Exchange): void {
  effects.indirect('deletes', null, null, `drops all messages that ${labelOf(effects, exchange)} still delays`);
}

export async function removalEffects(effects: Effects, change: Removal): Promise<void> {
  const before = effects.call.node.image().routing;
  const after = applyRouting(before, change);
  if (after.exchanges.size === before.exchanges.size) return;
  const gone = [...before.exchanges].flatMap(([key, exchange]) => (after.exchanges.has(key) ? [] : exchange));
  const bindings = before.bindings.size - after.bindings.size;
  if (bindings > 0) effects.direct('deletes', null, bindings, `deletes ${counted(bindings, 'binding')}`);
  for (const exchange of gone) {
    const label = labelOf(effects, exchange);
    if (change.kind !== 'delete-exchange' || change.name !== exchange.name)
      effects.indirect('deletes', null, 1, `deletes ${label}, which is auto-delete and loses its last binding`);
    // Those of an auto-delete exchange outlast it.
    if (exchange.type === 'x-delayed-message' && !exchange.autoDelete) noteDelayed(effects, exchange);
  }
  // No binding leaves its virtual host.
  const [vhost = '', names] = [gone[0]?.vhost, new Set<string | null>(gone.map(({ name }) => name))];
  for (const exchange of [...builtInExchanges(vhost), ...after.exchanges.values()]) {
    if (exchange.vhost !== vhost) continue;
    await effects.call.view.budget.nextSlice();
    if (!names.has(exchangeSettings(after, exchange).alternate)) continue;
    const text = `leaves ${labelOf(effects, exchange)} without its alternate exchange, so what it cannot route is dropped`;
    effects.indirect('warning', null, null, text);
  }
  for (const queue of after.queues.values()) {
    if (queue.vhost !== vhost) continue;
    await effects.call.view.budget.nextSlice();
    const { deadLetterExchange, deadLetterAtLeastOnce } = queueSettings(after, queue);
    if (!names.has(deadLetterExchange)) continue;
    const fate = deadLetterAtLeastOnce ? 'cannot leave it' : 'are dropped';
    const text = `leaves ${effects.label(queue.topic)} without its dead-letter exchange, so its dead letters ${fate}`;
    effects.indirect('warning', queue.topic, null, text);
  }
}
