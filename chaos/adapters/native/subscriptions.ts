/**
 * Topics with subscriptions. One group has another filter on each of two topics, a second group unsubscribes and subscribes again with
 * other filters, and one topic gains partitions. So does an ordered queue.
 */
import type { SubscribeOptions } from '../../../src/client/api/jobs/queue-types.ts';
import { AdminClient, ClientError, QueueAdmin } from '../../../src/client/index.ts';
import type { Client } from '../../../src/client/index.ts';
import { produceOverHttp } from '../http/clients.ts';
import type { Timeline, TrackedQueue } from '../ledger/index.ts';
import { confirmIfCalm, createQueue, Source } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { connectNatively, insist, orClientError, produceNatively, workNatively } from './clients.ts';
import { growOrderedQueue } from './ordered-growth.ts';

type Tag = 'a' | 'b';

const TAGS = ['a', 'b'] as const;
const PARTITIONS_MAX = 3;

function optionsFor(user: User, tag: Tag | null): SubscribeOptions {
  const filter = tag === null ? {} : user.pick<SubscribeOptions>({ tags: [tag] }, { where: `tag = '${tag}'` });
  return { from: 'latest', ...filter };
}

function subscriber(topic: string, group: string, options: SubscribeOptions) {
  return async (client: Client) => (await client.fanout(topic)).subscribe(group, options);
}

/** Subscribes, and starts a worker that stays. */
async function subscribe(context: ScenarioContext, topic: string, tag: Tag): Promise<TrackedQueue> {
  const user = context.user(`setup-${tag}`);
  const queue = context.ledger.queue(`${topic} (stays)`, { topic, group: 'stays' });
  const open = subscriber(topic, 'stays', optionsFor(user, tag));
  const { client, kafka } = connectNatively(context, user);
  await open(client);
  kafka.close();
  const source = new Source(context, queue, { topic, tag });
  context.spawn(`stays-${tag}`, (worker) => workNatively(context, worker, { source, open }));
  return queue;
}

/** It ends subscribed. */
async function comeAndGo(
  context: ScenarioContext,
  user: User,
  topic: string,
  queue: TrackedQueue,
  wants: Readonly<Record<Tag, Timeline<boolean>>>,
): Promise<void> {
  const { client, kafka } = connectNatively(context, user);
  const [source, { group }] = [new Source(context, queue, { topic }), queue];
  const unsubscribe = async (): Promise<void> => {
    const result = await orClientError(new QueueAdmin(kafka).unsubscribe({ topic, group }));
    if (result instanceof ClientError && result.code !== 'RESOURCE_NOT_FOUND') throw result;
  };
  for (;;) {
    const tag = user.pick<Tag | null>(null, 'a', 'b');
    const open = subscriber(topic, group, optionsFor(user, tag));
    const creation = TAGS.filter((each) => tag === null || each === tag).map((each) => wants[each].set(true));
    await insist(context, user, () => open(client));
    await confirmIfCalm(context, user, ...creation);
    const until = new Promise<void>((resolve) => void user.pause(700).then(() => context.isBusy() && resolve()));
    await workNatively(context, user, { source, open, until });
    const deletion = [queue.remove('delete'), ...TAGS.map((each) => wants[each].set(false))];
    await insist(context, user, unsubscribe);
    await confirmIfCalm(context, user, ...deletion);
  }
}

async function grow(context: ScenarioContext, user: User, topic: string): Promise<void> {
  const admin = new AdminClient(connectNatively(context, user).kafka);
  for (let count = 2; count <= PARTITIONS_MAX && context.isBusy(); count += 1) {
    await user.pause(1000);
    await orClientError(admin.createPartitions(topic, count));
  }
}

export const nativeSubscriptions: Scenario = {
  protocols: [],
  async start(context) {
    const { name, ledger, random } = context;
    const [orders, users] = [`${name}-orders`, `${name}-users`];
    const configs = { 'queue.mode': 'subscriptions', 'queue.lock.ms': random.below(2) === 0 ? 2000 : context.lockMs };
    await Promise.all([orders, users].map((topic) => createQueue(context, topic, configs)));
    const stays = { a: await subscribe(context, orders, 'a'), b: await subscribe(context, users, 'b') };
    const passing = ledger.queue(`${orders} (passing)`, { topic: orders, group: 'passing' });
    const wants = { a: ledger.condition(false), b: ledger.condition(false) };
    const planFor = (topic: string, wanted: Tag): SendPlan => ({
      topic,
      everyMs: 400,
      next(user) {
        const tag = user.pick<Tag>('a', 'b');
        const maybe = topic === orders ? [{ queue: passing, when: [wants[tag]] }] : [];
        return { tag, to: [...(tag === wanted ? [stays[tag]] : []), ...maybe] };
      },
    });
    context.task('orders', (user) => produceNatively(context, user, planFor(orders, 'a'), 'fanout'));
    context.task('users', (user) => produceOverHttp(context, user, planFor(users, 'b'), 'fanout'));
    context.spawn('passing', (user) => comeAndGo(context, user, orders, passing, wants));
    context.task('grower', (user) => grow(context, user, user.pick(orders, users)));
    await growOrderedQueue(context);
  },
};
