/** J1: the errors, progress and results that workers report are what `get`, `result` and dead letters show, under every fault. */
import { ClientError, JobError } from '../../../src/client/index.ts';
import type { Job, Queue, QueueMessage } from '../../../src/client/index.ts';
import type { AttemptError } from '../../../src/message/index.ts';
import { checked } from '../../activity.ts';
import type { TrackedConsumer, TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import { connectNatively, failureOf, insist, orClientError } from '../native/clients.ts';
import { checkRefusal, compose, createQueue, optionHeadersOf, track } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { EventAudit } from './events.ts';

const KEPT_ERRORS = 10;
const AUDITS_PER_ROUND = 4;

/** What the clients know of one job. */
interface History {
  readonly since: number;
  /** Everything that a worker has tried to report. */
  readonly reported: Set<unknown>;
  /** Errors whose settlement was confirmed, by attempt. */
  readonly confirmed: Map<number, string>;
  id: string | null;
  /** As it was first seen once finished. */
  outcome: string | null;
}

class Jobs {
  readonly all: History[] = [];
  readonly events: EventAudit;
  readonly #context: ScenarioContext;
  readonly #byMessage = new Map<TrackedMessage, History>();

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.events = new EventAudit(context);
  }

  of(message: TrackedMessage): History {
    const found = this.#byMessage.get(message);
    if (found !== undefined) return found;
    const history: History = {
      since: this.#context.ledger.now(),
      reported: new Set(),
      confirmed: new Map(),
      id: null,
      outcome: null,
    };
    this.#byMessage.set(message, history);
    this.all.push(history);
    return history;
  }

  /** A power loss can take confirmed records from a cluster that does not sync them. */
  report({ since, id }: History, text: string): void {
    const { ledger, health } = this.#context;
    if (!health.mayBeUnsynced(since, ledger.now())) ledger.report('J1', `job ${id} ${text}`);
  }

  /** `confirmed` is a copy from before the request. */
  checkErrors(job: History, confirmed: History['confirmed'], errors: readonly AttemptError[], attempts: number): void {
    for (const { name, message } of errors)
      if (name === 'Error' && !job.reported.has(message))
        this.report(job, `has the error "${message}", which none of its attempts threw`);
    for (const [attempt, message] of confirmed)
      if (
        attempt > attempts - KEPT_ERRORS &&
        !errors.some((each) => each.attempt === attempt && each.message === message)
      )
        this.report(job, `has lost the error of attempt ${attempt}`);
  }

  checkOutcome(job: History, state: string, result: unknown): void {
    const { ledger, health } = this.#context;
    if (!health.mayBeUnsynced(job.since, ledger.now())) checked('J1');
    if (state === 'completed' && !job.reported.has(result))
      this.report(job, `has the result ${String(result)}, which no worker returned`);
    if (job.id !== null) this.events.expect(job.id, 'end');
    const outcome = `${state} with ${String(result)}`;
    if ((job.outcome ??= outcome) !== outcome) this.report(job, `was ${job.outcome}, and is now ${outcome}`);
  }

  checkJob(job: History, confirmed: History['confirmed'], wasFinished: boolean, found: Job | null): void {
    if (found === null) return this.report(job, 'is unknown, although its send was confirmed');
    this.checkErrors(job, confirmed, found.errors, found.attempts);
    if (found.progress !== undefined && !job.reported.has(found.progress))
      this.report(job, 'has the progress of another job');
    if (found.finishedAt !== null || wasFinished) this.checkOutcome(job, found.state, found.result);
  }
}

async function handle(
  context: ScenarioContext,
  user: User,
  jobs: Jobs,
  consumer: TrackedConsumer,
  message: QueueMessage,
): Promise<unknown> {
  const delivery = consumer.received(message.value ?? Buffer.alloc(0), message.headers);
  if (delivery === null) return undefined;
  const job = jobs.of(delivery.message);
  const report = (what: string): string => {
    const text = `${what} ${job.reported.size} of ${delivery.message.id}`;
    job.reported.add(text);
    return text;
  };
  const progress = user.oneIn(4) ? report('progress') : null;
  if (progress !== null && (await message.progress(progress))) jobs.events.expect(message.id, progress);
  await user.pause(10);
  if (!context.isBusy() || user.oneIn(2)) {
    delivery.settle('ack');
    return report('result');
  }
  const [error, isRejected] = [new Error(report('error')), user.oneIn(5)];
  const settlement = delivery.settle(isRejected ? 'reject' : 'requeue');
  if (!isRejected && user.oneIn(3)) throw error;
  if ((await orClientError(isRejected ? message.reject({ error }) : message.retry({ error }))) !== true)
    return undefined;
  settlement.committed();
  job.confirmed.set(message.attempts, error.message);
  jobs.events.expect(message.id, error.message);
  return undefined;
}

/** Starts again after an error, and now and then after a crash. */
async function work(
  context: ScenarioContext,
  user: User,
  queue: TrackedQueue,
  handler: (consumer: TrackedConsumer, message: QueueMessage) => unknown,
): Promise<void> {
  for (;;) {
    const { client, kafka } = connectNatively(context, user);
    const handle = await insist(context, user, () => client.queue(queue.name));
    const consumer = queue.consumer(user.name);
    const runner = handle.work((message) => handler(consumer, message), { concurrency: user.pick(1, 4) });
    const crash = user.pause(8000).then(() => (context.isBusy() ? undefined : new Promise<never>(() => undefined)));
    const ending = await Promise.race([orClientError(runner.done), crash]);
    consumer.close();
    if (ending instanceof ClientError) checkRefusal(context, consumer.since, `${user.name} ended (${ending.message})`);
    kafka.close();
    await user.pause(200);
  }
}

async function awaitResult(jobs: Jobs, job: History, id: string, handle: Queue): Promise<void> {
  const [settled] = await Promise.allSettled([handle.result(id, { timeout: '5s' })]);
  if (settled.status === 'fulfilled') return jobs.checkOutcome(job, 'completed', settled.value);
  const error: unknown = settled.reason;
  if (error instanceof JobError) return jobs.checkOutcome(job, error.state, undefined);
  if (!(error instanceof ClientError)) throw error;
  if (error.message.includes('has no result:')) jobs.report(job, `lost its outcome (${error.message})`);
}

async function produce(context: ScenarioContext, user: User, jobs: Jobs, queue: TrackedQueue): Promise<void> {
  const { client } = connectNatively(context, user);
  const handle = await insist(context, user, () => client.queue(queue.name));
  const plan = { topic: queue.name, everyMs: 100, delays: true, next: () => ({ to: [queue] }) };
  const waits: Promise<void>[] = [];
  while (context.isBusy()) {
    // Large enough for a short run to reclaim disk while results are live.
    const outgoing = compose(context, user, plan, { bytes: 2000 });
    const job = jobs.of(outgoing.message);
    const sending = orClientError(
      handle.send(outgoing.message.body, { key: outgoing.message.id, headers: optionHeadersOf(outgoing) }),
    );
    await track([outgoing], sending.then(failureOf));
    const sent = await sending;
    job.id = sent instanceof ClientError ? null : sent.id;
    if (job.id !== null && user.oneIn(2)) waits.push(awaitResult(jobs, job, job.id, handle));
    await user.pause(plan.everyMs);
  }
  await Promise.all(waits);
  await jobs.events.finish();
}

/** Looks at jobs of every age, so that their reports have been through failovers, copies and rebuilds. */
async function audit(context: ScenarioContext, user: User, jobs: Jobs, name: string): Promise<void> {
  const { client } = connectNatively(context, user);
  const handle = await insist(context, user, () => client.queue(name));
  const check = async (job: History | undefined): Promise<void> => {
    const id = job?.id ?? null;
    if (job === undefined || id === null) return;
    const [confirmed, wasFinished] = [new Map(job.confirmed), job.outcome !== null];
    jobs.checkJob(job, confirmed, wasFinished, await insist(context, user, () => handle.get(id)));
  };
  while (context.isBusy()) {
    for (let left = AUDITS_PER_ROUND; left > 0; left -= 1)
      await check(jobs.all[user.random.below(jobs.all.length + 1)]);
    await user.pause(300);
  }
  for (const job of jobs.all.slice(0, 20)) await check(job);
}

export const jobResults: Scenario = {
  protocols: [],
  async start(context) {
    const { name, ledger, random, lockMs } = context;
    const configs = { 'queue.delivery.limit': 3, 'queue.lock.ms': lockMs, 'queue.results.ms': 3650 * 86_400_000 };
    await createQueue(context, name, configs, 1 + random.below(2));
    await createQueue(context, `${name}.dlq`, { 'queue.lock.ms': lockMs });
    const deadLetters = ledger.queue(`${name}.dlq`);
    const queue = ledger.queue(name, { deliveryLimit: 3, deadLetter: [{ queue: deadLetters }] });
    const jobs = new Jobs(context);
    await jobs.events.listen(name);
    for (const each of ['a', 'b'])
      context.spawn(each, (user) =>
        work(context, user, queue, (consumer, message) => handle(context, user, jobs, consumer, message)),
      );
    context.spawn('dead-letters', (user) =>
      work(context, user, deadLetters, (consumer, { value, headers, deadLetter }) => {
        const delivery = consumer.received(value ?? Buffer.alloc(0), headers);
        if (delivery === null || deadLetter === null) return;
        const job = jobs.of(delivery.message);
        jobs.checkErrors(job, job.confirmed, deadLetter.errors, deadLetter.attempts);
        delivery.settle('ack');
      }),
    );
    context.task('producer', (user) => produce(context, user, jobs, queue));
    context.task('auditor', (user) => audit(context, user, jobs, name));
  },
};
