/** Queues that stay, with consumers that fail in every way. */
import type { TrackedQueue } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { AmqpUser, amqpScenario, deadLettersTo } from './amqp-user.ts';
import type { Received, Verdict } from './channel.ts';
import { post } from './http-admin.ts';
import { anyVerdict, burst, startConsumer, startGetter, startPublisher, startRounds, toQueue } from './programs.ts';

const YEAR_MS = 366 * 86_400_000;
const QUORUM_DELIVERY_LIMIT = 20;

/** A classic queue marks a redelivery with the flag alone. */
function checkRedelivery(
  { ledger, health }: ScenarioContext,
  queue: TrackedQueue,
  { delivery, redelivered, headers }: Received,
): void {
  const { message, at } = delivery;
  const what = `${message.id} was redelivered from ${queue.name}`;
  const isRepeated = (queue.deliveries.get(message)?.length ?? 0) > 1;
  if (isRepeated && !redelivered && health.isCalm(message.sentAt, at)) ledger.report('A3', `${what} without the flag`);
  if (headers.has('x-delivery-count')) ledger.report('A3', `${what}, a classic queue, with an added x-delivery-count`);
}

export const work = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const { user } = admin;
  const dead = await admin.queue('dead');
  const { values, rules } = user.oneIn(3) ? { values: {}, rules: {} } : deadLettersTo(dead);
  const jobs = await admin.queue(
    'jobs',
    { ...values, 'x-queue-leader-locator': user.pick('balanced', 'client-local') },
    rules,
  );
  const verdict = (received: Received, amqp: AmqpUser): Verdict => {
    checkRedelivery(context, jobs, received);
    return anyVerdict(received, amqp);
  };
  startPublisher(context, 'publisher', () => toQueue(jobs), { everyMs: 100 });
  for (const name of ['worker1', 'worker2']) startConsumer(context, name, jobs, { verdict, isErratic: true });
  startConsumer(context, 'undertaker', dead);
  if (user.oneIn(2)) startGetter(context, 'getter', jobs);
  if (user.oneIn(3))
    startRounds(context, 'purger', 700, (amqp) =>
      amqp.attempt(jobs.remove('purge'), 'queue.purge', { queue: jobs.name }),
    );
  if (user.oneIn(3))
    context.task('grower', async (grower) => {
      await grower.pause(800);
      await post(grower, null, `/topics/${jobs.name}/partitions`, { partitions: 2 });
    });
});

/** Messages cross protocols. */
export const shared = amqpScenario(async (context) => {
  const queue = await context.sharedQueue();
  startPublisher(context, 'publisher', () => toQueue(queue));
  startConsumer(context, 'worker', queue, { verdict: anyVerdict, isErratic: true });
});

/** Handlers whose database is away: every delivery goes back, until the drain. */
export const requeue = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const jobs = await admin.queue('jobs');
  await burst(admin, await admin.channel(), 4, () => toQueue(jobs));
  const until = context.ledger.now() + 1500;
  const verdict = (): Verdict | null => (context.ledger.now() < until ? 'nack-requeue' : null);
  startConsumer(context, 'worker', jobs, { verdict, isErratic: true, prefetch: 20 });
});

/** Each message of a quorum queue fails a number of times, around its delivery limit. */
export const poison = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const dead = await admin.queue('dead');
  const { values, rules } = deadLettersTo(dead);
  const limit = admin.user.pick(1, 3, QUORUM_DELIVERY_LIMIT);
  const given = limit === QUORUM_DELIVERY_LIMIT ? {} : { 'x-delivery-limit': limit };
  const jobs = await admin.queue(
    'jobs',
    { ...values, ...given, 'x-queue-type': 'quorum' },
    { ...rules, deliveryLimit: limit + 1 },
  );
  const verdict = ({ delivery: { message } }: Received): Verdict => {
    const deliveries = jobs.deliveries.get(message) ?? [];
    const failures = deliveries.filter(({ settlement }) => settlement?.kind === 'requeue').length;
    if (failures > limit && health.isCalm(message.sentAt, ledger.now()))
      ledger.report(
        'A5',
        `${message.id} was delivered from ${jobs.name} after ${failures} failures, with a limit of ${limit}`,
      );
    const plan = Math.floor(message.sentAt * 1000) % 3;
    if (deliveries.length > limit + (plan === 0 ? 0 : 3)) return 'ack';
    return plan === 1 ? 'nack-requeue' : 'reject-requeue';
  };
  startPublisher(context, 'publisher', () => toQueue(jobs), { everyMs: 300 + 30 * limit });
  startConsumer(context, 'worker', jobs, { verdict });
  startConsumer(context, 'undertaker', dead);
});

/** A few long jobs stay unacknowledged while many others pass, so the queue copies them forward to reclaim its disk. */
export const longJobs = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const timeout = admin.user.pick('queue', 'queue', 'queue', 'queue', 'year', 'consumer');
  const timeouts = { queue: context.lockMs, year: YEAR_MS, consumer: 1000 };
  const jobs = await admin.queue('jobs', { 'x-consumer-timeout': timeouts[timeout] });
  const long = new Set(await burst(admin, await admin.channel(), 5, () => toQueue(jobs)));
  const verdict = ({ delivery }: Received): Verdict | null => (long.has(delivery.message) ? null : 'ack');
  const values = timeout === 'consumer' ? { 'x-consumer-timeout': context.lockMs } : {};
  startConsumer(context, 'worker', jobs, { verdict, prefetch: 20, values });
  startPublisher(context, 'publisher', () => ({ ...toQueue(jobs), bytes: 1200 }), { everyMs: 50, mode: 'confirm' });
});
