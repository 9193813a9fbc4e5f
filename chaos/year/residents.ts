/** Y3: clients that stay all year and are idle for weeks. When one returns, its first attempt succeeds and it has lost nothing. */
import { REQUEST } from '../../src/protocols/rocketmq/remoting/codes.ts';
import { checked } from '../activity.ts';
import { orClientError } from '../adapters/index.ts';
import { CLIENT_NAMES, CLIENTS } from '../lasting/clients.ts';
import type { ClientName } from '../lasting/clients.ts';
import { Flow } from '../lasting/flow.ts';
import { RemotingClient } from '../wire/index.ts';
import { violated } from '../workload/index.ts';
import { LIFETIMES } from './expiries.ts';
import { shareGroup } from './share-member.ts';
import { DAY_MS } from './site.ts';
import type { Site } from './site.ts';

/** Starts the client, and resolves to the work that it does whenever it returns. */
export type Resident = (site: Site) => Promise<() => Promise<void>>;

/** Sends until one message is confirmed. */
class IdleFlow extends Flow {
  override isSending = false;
  refusals = 0;

  override send(send: (body: string) => Promise<boolean>): Promise<void> {
    return super.send(async (body) => {
      this.isSending = !(await send(body));
      if (this.isSending) this.refusals += 1;
      return !this.isSending;
    });
  }
}

/** A producer and a consumer of the `lasting` profile. */
function pair(name: ClientName): Resident {
  return async (site) => {
    const { world } = site.cluster;
    const flow = new IdleFlow(`idle_${name}`, () => world.now());
    await site.createTopic(flow.topic, CLIENTS[name].configs);
    const users = { producer: site.user(`${name}-producer`), consumer: site.user(`${name}-consumer`) };
    await users.producer.sleep(100);
    for (const role of ['producer', 'consumer'] as const) {
      const [nodes, first] = [site.cluster.numbers(), users[role].random.below(site.nodes)];
      CLIENTS[name]
        [role](users[role], [...nodes.slice(first), ...nodes.slice(0, first)], flow)
        .catch((error: unknown) => world.fail(error));
    }
    return async () => {
      const { confirmed } = flow;
      Object.assign(flow, { isSending: true, refusals: 0 });
      while (flow.confirmed === confirmed || flow.undelivered().length > 0) await users.producer.sleep(50);
      checked('Y3');
      // As in Kafka, a producer whose transactional id has expired must be replaced.
      if (flow.refusals > (name === 'transactions' ? 1 : 0)) violated('Y3', `the idle ${name} producer was refused`);
      if (name !== 'group' || confirmed > 0) return;
      while (!site.hasOffsets(flow.topic)) await users.producer.sleep(50);
      site.expiries.expect('the offset of an idle group member', LIFETIMES.durable, () => site.hasOffsets(flow.topic));
    };
  };
}

/** A RocketMQ group that is stopped between its runs, and leaves one message for the next. */
const remoting: Resident = async (site) => {
  const [topic, user] = ['idle_remoting', site.user('remoting-consumer')];
  await site.createTopic(topic, { 'retention.ms': String(40 * DAY_MS) });
  const queue = { consumerGroup: topic, topic, queueId: 0 };
  let next = 0;
  return async () => {
    const client = await user.connect(() => new RemotingClient(), 'rocketmq');
    if (next > 0) {
      const { offset = 'none' } = (await client.call(REQUEST.queryOffset, queue)).fields;
      if (offset !== String(next)) violated('Y3', `a RocketMQ group committed offset ${next}, and found ${offset}`);
      const { bodies } = await client.pull(topic, next, queue);
      if (bodies.join() !== 'backlog') violated('Y3', `a RocketMQ group's backlog is "${bodies.join()}"`);
    }
    await client.send(topic, 'consumed');
    next = Number((await client.send(topic, 'backlog')).fields['queueOffset']);
    await client.call(REQUEST.updateOffset, { ...queue, commitOffset: next });
    client.end();
  };
};

/** The leader has forgotten its producer id, and refuses its first batch as too large. */
const bulk: Resident = async (site) => {
  await site.createTopic('idle_bulk', { 'queue.mode': 'queue', 'max.message.bytes': '262144' });
  const [idle, other] = [site.connect(site.user('bulk-sender')), site.connect(site.user('bulk-other'))];
  const [queue, same] = [await idle.queue('idle_bulk'), await other.queue('idle_bulk')];
  const jobs = Array.from({ length: 54 }, () => ({ value: 'x'.repeat(10_000) }));
  return async () => {
    await same.send('from another sender');
    const sent = await orClientError(queue.sendBulk(jobs));
    if (!Array.isArray(sent)) violated('Y3', `the bulk of an idle sender failed: ${sent.message}`);
    if (sent.some(({ offset }, at) => (offset ?? 0) <= (sent[at - 1]?.offset ?? -1)))
      violated('Y3', 'the bulk of an idle sender was stored out of order');
    await same.purge();
  };
};

/** A subscription's worker that is down between its runs, for longer than the default retention. */
const subscriber: Resident = async (site) => {
  await site.createTopic('idle_subscriber', { 'queue.mode': 'subscriptions' });
  const topic = await site.connect(site.user('subscriber')).fanout('idle_subscriber');
  const subscription = await topic.subscribe('billing');
  await topic.send('backlog');
  return async () => {
    const messages = await subscription.receive({ max: 10, wait: '10s' });
    checked('Y3');
    if (messages.length === 0) violated('Y3', 'the unfinished message of an idle subscription is gone');
    await Promise.all(messages.map((message) => message.ack()));
    await topic.send('backlog');
  };
};

export const RESIDENTS: Readonly<Record<string, Resident>> = {
  ...Object.fromEntries(CLIENT_NAMES.map((name) => [name, pair(name)])),
  remoting,
  bulk,
  subscriber,
  share: (site) => shareGroup(site, site.user('share-consumer'), 'idle_share'),
};

export const RESIDENT_NAMES = Object.keys(RESIDENTS);
