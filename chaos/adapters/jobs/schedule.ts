/**
 * J3: schedules that run every second, on a queue that is full at times, and on a topic with subscriptions.
 * Their owner sets them again, as an application does at each start. Another client creates and deletes short-lived ones.
 */
import type { Receiver, ScheduleOptions } from '../../../src/client/api/jobs/queue-types.ts';
import type { Scheduling } from '../../../src/client/api/jobs/schedule-types.ts';
import type { Client, QueueMessage } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import { createQueue } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

const EVERY_MS = 1000;
const TIMINGS = { interval: { every: EVERY_MS }, cron: '* * * * * *' } as const;
const OPTIONS = { missed: 'all' } as const;
/** `Health` takes this long to notice a fault that is no decision. */
const NOTICE_MS = 200;

interface Target {
  readonly name: string;
  sender(client: Client): Promise<Scheduling<ScheduleOptions>>;
  receiver(client: Client): Promise<Receiver>;
}

/** The runs that the workers of one queue have seen. */
class Runs {
  readonly #context: ScenarioContext;
  readonly #topic: string;
  /** By schedule, then by due time. */
  readonly #seen = new Map<string, Map<number, { readonly id: string; readonly at: number }>>();

  constructor(context: ScenarioContext, topic: string) {
    this.#context = context;
    this.#topic = topic;
  }

  times(schedule: string): readonly number[] {
    return [...(this.#seen.get(schedule)?.keys() ?? [])].sort((left, right) => left - right);
  }

  report(schedule: string, text: string): void {
    this.#context.ledger.report('J3', `schedule ${schedule} of ${this.#topic}: ${text}`);
  }

  received(message: QueueMessage): void {
    const { ledger, health } = this.#context;
    const { id, schedule: run } = message;
    if (run === null) return this.report('?', `${id} is no run`);
    checked('J3');
    if (!message.text().startsWith(`${run.name} `)) this.report(run.name, `${id} has the value of another schedule`);
    if (message.timestamp < run.time)
      this.report(run.name, `${id} was enqueued ${run.time - message.timestamp} ms early`);
    const runs = this.#seen.get(run.name) ?? new Map<number, { id: string; at: number }>();
    const earlier = runs.get(run.time);
    if (earlier !== undefined && earlier.id !== id && !health.mayBeUnsynced(earlier.at, earlier.at))
      this.report(run.name, `the run of ${run.time} was enqueued twice, as ${earlier.id} and ${id}`);
    this.#seen.set(run.name, runs.set(run.time, { id, at: ledger.now() }));
  }

  checkComplete(schedule: string, first: number): void {
    const times = this.times(schedule);
    const gap = times.findIndex((time, index) => time !== first + index * EVERY_MS);
    if (gap >= 0)
      this.report(schedule, `expected a run at ${first + gap * EVERY_MS}, but the next is at ${times[gap]}`);
  }
}

const valueOf = ({ bytes }: ScenarioContext, schedule: string): string => `${schedule} `.padEnd(bytes / 4, '.');

/** A slow handler lets the queue reach its length limit. */
async function work(context: ScenarioContext, user: User, target: Target, runs: Runs): Promise<void> {
  for (;;) {
    const { client, kafka } = connectNatively(context, user);
    const receiver = await insist(context, user, () => target.receiver(client));
    const handler = async (message: QueueMessage): Promise<void> => {
      runs.received(message);
      if (context.isBusy() && user.oneIn(10)) await user.pause(1500);
    };
    await orClientError(receiver.work(handler, { prefetch: 1 }).done);
    kafka.close();
    await user.pause(200);
  }
}

async function own(context: ScenarioContext, target: Target, runs: Runs): Promise<void> {
  const user = context.user(`owner-${target.name}`);
  const { client } = connectNatively(context, user);
  const [sender, receiver] = [await target.sender(client), await target.receiver(client)];
  // A changing order key moves the runs between partitions.
  const options = (): ScheduleOptions =>
    user.oneIn(4) ? OPTIONS : { ...OPTIONS, orderKey: user.pick('a', 'd', 'e', 'f') };
  const set = (name: keyof typeof TIMINGS) => sender.schedule(name, TIMINGS[name], valueOf(context, name), options());
  const schedules = [await set('interval'), await set('cron')];
  context.task(`check-${target.name}`, async () => {
    while (context.isBusy()) {
      await insist(context, user, () => set(user.pick('interval', 'cron')));
      await user.pause(1500);
    }
    const end = user.ports.clock.wallNow();
    const isCurrent = (): boolean => schedules.every(({ name }) => (runs.times(name).at(-1) ?? 0) >= end);
    if (!(await context.expect(`the schedules of ${target.name} have caught up`, isCurrent))) return;
    for (const { name } of schedules) await insist(context, user, () => sender.unschedule(name));
    for (let isEmpty = false; !isEmpty; await user.sleep(NOTICE_MS)) {
      const { ready, delayed, acquired } = await insist(context, user, () => receiver.counts());
      isEmpty = ready + delayed + acquired === 0;
    }
    for (const { name, nextRunAt } of schedules) runs.checkComplete(name, nextRunAt ?? 0);
  });
}

/** Under faults, a repeated `schedule` request may arrive after the deletion. The schedule is then deleted again at the end. */
async function comeAndGo(context: ScenarioContext, user: User, target: Target, runs: Runs): Promise<void> {
  const { ledger, health } = context;
  const { client } = connectNatively(context, user);
  const sender = await insist(context, user, () => target.sender(client));
  const names: string[] = [];
  const deletedAt = new Map<string, number>();
  while (context.isBusy()) {
    const [name, since] = [`brief-${names.length}`, ledger.now()];
    names.push(name);
    await insist(context, user, () => sender.schedule(name, TIMINGS.cron, valueOf(context, name)));
    await user.pause(1000);
    await insist(context, user, () => sender.unschedule(name));
    const [wall, at] = [user.ports.clock.wallNow(), ledger.now()];
    await user.sleep(NOTICE_MS);
    if (health.isCalm(since, at)) deletedAt.set(name, wall);
  }
  if (!health.mayBeUnsynced(0, ledger.now()))
    for (const [name, wall] of deletedAt)
      if (runs.times(name).some((time) => time > wall)) runs.report(name, 'it ran after its deletion');
  for (const { name } of await insist(context, user, () => sender.schedules()))
    if (names.includes(name)) await insist(context, user, () => sender.unschedule(name));
}

export const scheduledJobs: Scenario = {
  protocols: [],
  async start(context) {
    const { name, random, lockMs } = context;
    const fanout = `${name}-fanout`;
    const limit = random.below(2) === 0 ? { 'queue.max.length': 2 } : {};
    await createQueue(context, name, { 'queue.lock.ms': lockMs, ...limit }, 1 + random.below(2));
    await createQueue(context, fanout, { 'queue.mode': 'subscriptions', 'queue.lock.ms': lockMs });
    const targets: readonly Target[] = [
      { name, sender: (client) => client.queue(name), receiver: (client) => client.queue(name) },
      {
        name: fanout,
        sender: (client) => client.fanout(fanout),
        receiver: async (client) => (await client.fanout(fanout)).subscribe('workers'),
      },
    ];
    for (const target of targets) {
      const runs = new Runs(context, target.name);
      await own(context, target, runs);
      context.spawn(`worker-${target.name}`, (user) => work(context, user, target, runs));
      if (target.name === name) context.task('visitor', (user) => comeAndGo(context, user, target, runs));
    }
  },
};
