/** Length limits, TTLs and priorities, set by arguments and by policies. */
import type { TrackedMessage } from '../ledger/index.ts';
import { AmqpUser, amqpScenario, deadLettersTo } from './amqp-user.ts';
import type { Received, Verdict } from './channel.ts';
import { post } from './http-admin.ts';
import { burst, consumeForever, startConsumer, startPublisher, startRounds, toQueue } from './programs.ts';

const isConfirmed = ({ outcome }: TrackedMessage): boolean => outcome === 'confirmed';

/** Bursts that exceed the limit of an empty queue. */
export const lengthLimit = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const dead = await admin.queue('dead');
  const { values, rules } = deadLettersTo(dead);
  const [lengthMax, overflow] = [admin.user.pick(1, 4, 10), admin.user.pick('reject', 'reject', 'drop-head')] as const;
  const limit = { 'x-max-length': lengthMax, 'x-overflow': overflow === 'reject' ? 'reject-publish' : overflow };
  const jobs = await admin.queue('jobs', { ...values, ...limit }, { ...rules, lengthMax, overflow });
  startConsumer(context, 'undertaker', dead);
  context.task('client', async (user) => {
    const amqp = new AmqpUser(context, user);
    const since = ledger.now();
    while (context.isBusy()) {
      const channel = await amqp.channel();
      await burst(amqp, channel, lengthMax + user.pick(-1, 0, 1, 5), () => ({ ...toQueue(jobs), bytes: 0 }));
      await user.sleep(20);
      let count = 0;
      for (let received = await channel.get(jobs); received !== null; received = await channel.get(jobs), count += 1)
        channel.settle(received, 'ack');
      if (count > lengthMax && health.isCalm(since, ledger.now()))
        ledger.report('A7', `${jobs.name} held ${count} messages, with a limit of ${lengthMax}`);
      await channel.close();
      await user.pause(400);
    }
    void consumeForever(amqp, jobs);
  });
});

/** A policy changes the TTL, the limit and the dead-letter target of a queue that has a backlog. */
export const policies = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const [first, second] = [await admin.queue('dead1'), await admin.queue('dead2')];
  const jobs = await admin.queue('jobs');
  const setPolicy = ({ user }: AmqpUser): Promise<void> => {
    const [target, ttlMs, lengthMax] = [
      user.pick(first, second),
      user.pick(null, 300, 3_600_000),
      user.pick(null, 3, 1000),
    ];
    const definition = {
      'dead-letter-exchange': '',
      'dead-letter-routing-key': target.name,
      ...(ttlMs !== null && { 'message-ttl': ttlMs }),
      ...(lengthMax !== null && { 'max-length': lengthMax }),
    };
    const change = jobs.change({ deadLetter: [{ queue: target }], ttlMs, lengthMax, overflow: 'drop-head' });
    return post(user, change, '/policies', { name: context.name, pattern: `^${context.name}.jobs$`, definition });
  };
  await setPolicy(admin);
  startRounds(context, 'operator', 900, async (amqp) => {
    await amqp.user.sleep(400);
    await setPolicy(amqp);
  });
  startPublisher(context, 'publisher', () => toQueue(jobs));
  for (const [name, queue] of Object.entries({ first, second })) startConsumer(context, name, queue);
  const verdict = (_: Received, { user }: AmqpUser): Verdict | null =>
    user.pick('ack', 'reject', 'reject', 'ack', null);
  startConsumer(context, 'worker', jobs, { verdict, prefetch: 1 });
});

/** The usual retry loop: a rejected message waits in a queue with a TTL and no consumer, and then returns. */
export const retryLoop = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const ttlMs = admin.user.pick(0, 100, 700);
  const jobs = await admin.queue('jobs', {
    'x-dead-letter-exchange': '',
    'x-dead-letter-routing-key': `${context.name}.wait`,
  });
  const { values, rules } = deadLettersTo(jobs);
  const wait = await admin.queue('wait', { ...values, 'x-message-ttl': ttlMs }, { ...rules, ttlMs });
  const later = await admin.queue('later', values, rules);
  jobs.change(deadLettersTo(wait).rules).done();
  await admin.user.sleep(1);
  startPublisher(context, 'publisher', ({ user }) =>
    user.oneIn(2) ? toQueue(jobs) : { ...toQueue(later), ttlMs: user.pick(0, 200, 900) },
  );
  const verdict = ({ delivery: { message, at } }: Received, { user }: AmqpUser): Verdict => {
    const { kind, sentAt = 0 } = jobs.deliveries.get(message)?.at(-2)?.settlement ?? {};
    if (kind === 'reject' && at < sentAt + ttlMs - 5 && health.isCalm(message.sentAt, at))
      ledger.report(
        'A5',
        `${message.id} left ${wait.name} after ${(at - sentAt).toFixed(1)} ms, with a TTL of ${ttlMs}`,
      );
    return user.pick('ack', 'reject');
  };
  startConsumer(context, 'worker', jobs, { verdict });
});

/** With a TTL of 0, a consumer that is waiting and has room gets the messages. */
export const zeroTtl = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const live = await admin.queue('live', { 'x-message-ttl': 0 }, { ttlMs: 0 });
  await new Promise((onAttached) => startConsumer(context, 'viewer', live, { prefetch: 0, onAttached }));
  const since = ledger.now();
  startRounds(context, 'publisher', 500, async (amqp, round) => {
    const channel = await amqp.channel();
    await amqp.user.sleep(50);
    const sent = await burst(amqp, channel, round === 1 ? 70 : 10, () => ({ ...toQueue(live), bytes: 0 }));
    await channel.close();
    await amqp.user.sleep(200);
    const missed = sent.filter((message) => isConfirmed(message) && !live.deliveries.has(message)).length;
    if (missed > 0 && health.isCalm(since, ledger.now()))
      ledger.report('A1', `${live.name} dropped ${missed} of ${sent.length} messages although a consumer was waiting`);
  });
});

/** A backlog leaves by priority, then in order. A consumer with a higher priority gets all that it has room for. */
export const priorities = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const jobs = await admin.queue(
    'jobs',
    admin.user.pick({ 'x-max-priority': 9 }, { 'x-queue-type': 'quorum', 'x-delivery-limit': -1 }),
  );
  const since = ledger.now();
  const check = (holds: boolean, text: string): void =>
    void (holds || !health.isCalm(since, ledger.now()) || ledger.report('A6', text));
  const backlog = async (amqp: AmqpUser): Promise<void> => {
    const channel = await amqp.channel();
    const levels = Array.from({ length: 6 }, () => amqp.user.pick(1, 5, 9));
    const sent = await burst(amqp, channel, levels.length, (index) => ({
      ...toQueue(jobs),
      priority: levels[index] ?? 0,
    }));
    const expected = [9, 5, 1].flatMap((level) =>
      sent.filter((_, index) => levels[index] === level).map(({ id }) => id),
    );
    const got: string[] = [];
    for (let received = await channel.get(jobs); received !== null; received = await channel.get(jobs)) {
      got.push(received.delivery.message.id);
      channel.settle(received, 'ack');
    }
    check(
      got.join() === expected.join(),
      `${jobs.name} ignored the priorities ${levels.join()}: it delivered ${got.join()}`,
    );
    await channel.close();
  };
  const preferred = async (amqp: AmqpUser): Promise<void> => {
    const channel = await amqp.channel();
    let strays = 0;
    await channel.consume(jobs, 20, (received) => ((strays += 1), channel.settle(received, 'ack')));
    await channel.consume(jobs, 20, (received) => channel.settle(received, 'ack'), { 'x-priority': 5 });
    await amqp.user.sleep(20);
    await burst(amqp, channel, 4, () => toQueue(jobs));
    await amqp.user.sleep(50);
    check(
      strays === 0,
      `${jobs.name} gave ${strays} messages to a consumer although one with a higher priority had room`,
    );
    await channel.close();
  };
  context.task('client', async (user) => {
    const amqp = new AmqpUser(context, user);
    while (context.isBusy()) {
      await (user.oneIn(3) ? preferred : backlog)(amqp);
      await user.pause(400);
    }
    void consumeForever(amqp, jobs);
  });
});
