/** The beanstalkd scenario: workers that watch a tube with a long time to run and one with a short one, and an operator. */
import type { BeanstalkClient } from '../../wire/index.ts';
import { checkRefusal, reconnecting, Source } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { BEANSTALK, consumeOverBeanstalk, produceOverBeanstalk } from './clients.ts';
import type { Tube } from './clients.ts';

const OPERATOR_MS = 200;

/** Kicks the next buried job. Before the drain, it also deletes buried and delayed jobs. */
async function operate(context: ScenarioContext, user: User, client: BeanstalkClient, source: Source): Promise<void> {
  const { ledger } = context;
  const since = ledger.now();
  const state = source.misbehaves(user, 4) ? 'delayed' : 'buried';
  const { words, body } = await client.request(`peek-${state}`);
  const message = body === null ? null : ledger.find(Buffer.from(body));
  if (message === null) return user.pause(OPERATOR_MS);
  if (state === 'buried' && !source.misbehaves(user, 4)) {
    source.kick(message);
    const { status } = await client.request(`kick-job ${words[0]}`);
    if (status !== 'KICKED') checkRefusal(context, since, `kick-job got ${status} for ${message.id}`);
    return;
  }
  const removal = source.queue.remove('purge', message);
  const { status } = await client.request(`delete ${words[0]}`);
  if (status === 'DELETED') removal.done();
  else if (status === 'NOT_FOUND' && context.health.isCalm(since, ledger.now())) removal.refused();
}

/** `kick` takes delayed jobs if none is buried, so nobody puts delayed jobs into its tube. */
async function kickSome(user: User, client: BeanstalkClient, source: Source): Promise<void> {
  if ((await client.request('peek-buried')).body === null) return user.pause(OPERATOR_MS);
  source.kick(null);
  await client.request(`kick ${user.pick(1, 10)}`);
}

export const beanstalkTubes: Scenario = {
  protocols: ['beanstalk'],
  start(context) {
    const { name, ledger, lockMs } = context;
    const long = { source: new Source(context, ledger.queue(`${name}-long`)), lockMs, buries: true };
    const short = { source: new Source(context, ledger.queue(`${name}-short`)), lockMs: 1000, buries: true };
    const tubes: readonly Tube[] = [long, short];
    for (const [index, { source, lockMs }] of tubes.entries()) {
      const delays = source === long.source;
      const plan = { topic: source.topic, everyMs: 400, delays, next: () => ({ to: [source.queue] }) };
      context.task(`producer${index + 1}`, (user) => produceOverBeanstalk(context, user, plan, lockMs));
      context.spawn(`worker${index + 1}`, (user) => consumeOverBeanstalk(context, user, tubes));
    }
    context.spawn('operator', (user) =>
      reconnecting(context, user, BEANSTALK, async (client) => {
        for (;;) {
          await client.request(`use ${long.source.topic}`);
          await operate(context, user, client, long.source);
          await client.request(`use ${short.source.topic}`);
          await kickSome(user, client, short.source);
        }
      }),
    );
    return Promise.resolve();
  },
};
