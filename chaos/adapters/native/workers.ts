/** Workers that crash with prefetched messages, on a queue with a delivery limit whose policy changes during the run. */
import type { Client } from '../../../src/client/index.ts';
import type { TrackedQueue } from '../ledger/index.ts';
import { checkSoon, compose, confirmIfCalm, createQueue, Source } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { connectNatively, insist, produceNatively, sendNatively, workNatively } from './clients.ts';

const JOBS = 6;
/** A crashed worker's messages are released after 3 s. */
const RELEASED_MS = 6000;

/** A worker crashes in the first job, with one attempt allowed. The jobs that it never started must still be processed. */
async function crashOnce(context: ScenarioContext, plan: SendPlan, queue: TrackedQueue): Promise<void> {
  const user = context.user('first');
  const jobs = Array.from({ length: JOBS }, () => compose(context, user, plan, { delayMs: 0 }));
  for (const crashes of [true, false]) {
    const { client, kafka } = connectNatively(context, user);
    const handle = await client.queue(queue.name);
    if (crashes) await Promise.all(jobs.map((each) => sendNatively(handle, each)));
    const consumer = queue.consumer(user.name, { countsUnseen: false });
    const runner = handle.work(
      async ({ value, headers }) => {
        const delivery = consumer.received(value ?? Buffer.alloc(0), headers);
        if (!crashes) return void delivery?.settle('ack');
        await user.sleep(50);
        kafka.close();
        await new Promise(() => undefined);
      },
      { prefetch: JOBS },
    );
    const isDone = (): boolean => jobs.slice(1).every(({ message }) => queue.isAcked(message));
    if (crashes) await runner.done;
    else await checkSoon(context, user, RELEASED_MS, 'it got the jobs that a crashed worker never started', isDone);
    consumer.close();
    await runner.stop();
    kafka.close();
  }
}

async function changePolicy(context: ScenarioContext, user: User, queue: TrackedQueue): Promise<void> {
  const { client } = connectNatively(context, user);
  while (context.isBusy()) {
    const [deliveryLimit, ttlMs] = [user.pick(null, 1, 2, 3), user.pick(null, null, 1500)];
    const options = { maxAttempts: deliveryLimit ?? Infinity, config: { 'queue.ttl.ms': ttlMs ?? -1 } };
    const change = queue.change({ deliveryLimit, ttlMs });
    await insist(context, user, () => client.queue(queue.name, options));
    await confirmIfCalm(context, user, change);
    await user.pause(1000);
  }
}

export const nativeWorkers: Scenario = {
  protocols: [],
  async start(context) {
    const { name, ledger, random } = context;
    const lockMs = random.below(2) === 0 ? 600 : context.lockMs;
    await createQueue(context, name, { 'queue.delivery.limit': 1, 'queue.lock.ms': lockMs });
    await createQueue(context, `${name}.dlq`, { 'queue.lock.ms': lockMs });
    const deadLetters = ledger.queue(`${name}.dlq`);
    const queue = ledger.queue(name, { deliveryLimit: 1, deadLetter: [{ queue: deadLetters }] });
    const plan = { topic: name, everyMs: 300, delays: true, next: () => ({ to: [queue] }) };
    const work = (worker: string, source: Source): void => {
      const open = (client: Client) => client.queue(source.topic);
      context.spawn(worker, (user) => workNatively(context, user, { source, open }));
    };
    work('dead-letters', new Source(context, deadLetters));
    await crashOnce(context, plan, queue);
    const source = new Source(context, queue, { rejects: true });
    for (const each of ['a', 'b']) work(each, source);
    context.task('producer', (user) => produceNatively(context, user, plan, 'queue'));
    context.task('operator', (user) => changePolicy(context, user, queue));
  },
};
