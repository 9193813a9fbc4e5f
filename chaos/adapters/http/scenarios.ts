/**
 * The scenario of the HTTP API: a queue with dead letters, whose operator kicks, cancels, purges, adds partitions and
 * changes the policy.
 */
import type { TrackedQueue } from '../ledger/index.ts';
import { createQueue, Source } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { Api } from './api.ts';
import { consumeOverHttp, produceOverHttp } from './clients.ts';
import type { HttpMessage } from './clients.ts';

const OPERATOR_MS = 400;
const PARTITIONS_MAX = 3;

async function nextIn(api: Api, { name }: TrackedQueue, state: string): Promise<readonly HttpMessage[]> {
  const { body } = await api.request<{ messages: HttpMessage[] }>(`GET /queues/${name}/messages?state=${state}`);
  return body.messages ?? [];
}

async function kickBuried(context: ScenarioContext, user: User, source: Source): Promise<void> {
  const api = new Api(context, user);
  for (;;) {
    for (const { partition, offset, value } of await nextIn(api, source.queue, 'buried')) {
      source.kick(context.ledger.find(Buffer.from(value)));
      await api.request(`POST /queues/${source.topic}/kick`, { partition, offset });
    }
    await user.pause(OPERATOR_MS);
  }
}

async function operate(context: ScenarioContext, user: User, queue: TrackedQueue): Promise<void> {
  const api = new Api(context, user);
  const { name } = queue;
  // A purge excuses every message that was waiting, so most seeds have none.
  const purges = user.oneIn(3);
  let partitions = 1;
  while (context.isBusy()) {
    const action = user.pick('cancel', 'limit', 'grow', 'purge');
    const [waiting] = action === 'cancel' ? await nextIn(api, queue, 'delayed') : [];
    if (waiting !== undefined) {
      const removal = queue.remove('purge', context.ledger.find(Buffer.from(waiting.value)));
      const { partition, offset } = waiting;
      if ((await api.request(`POST /queues/${name}/cancel`, { partition, offset }, [404])).status === 200)
        removal.done();
    } else if (action === 'limit') {
      const deliveryLimit = user.pick(null, 2, 3);
      const configs = { 'queue.delivery.limit': String(deliveryLimit ?? -1) };
      await api.operate(queue.change({ deliveryLimit }), `PATCH /topics/${name}/configs`, configs);
    } else if (action === 'grow' && partitions < PARTITIONS_MAX) {
      await api.request(`POST /topics/${name}/partitions`, { partitions: (partitions += 1) });
    } else if (action === 'purge' && purges) await api.operate(queue.remove('purge'), `POST /queues/${name}/purge`);
    await user.pause(OPERATOR_MS);
  }
}

export const httpQueue: Scenario = {
  protocols: [],
  async start(context) {
    const { name, ledger } = context;
    await createQueue(context, name);
    const deadLetters = ledger.queue(`${name}.dlq`);
    const queue = ledger.queue(name, { deadLetter: [{ queue: deadLetters }] });
    const plan = { topic: name, everyMs: 240, delays: true, next: () => ({ to: [queue] }) };
    context.task('producer', (user) => produceOverHttp(context, user, plan));
    const source = new Source(context, queue, { rejects: true });
    for (const each of ['a', 'b'])
      context.spawn(each, (user) => consumeOverHttp(context, user, { source, buries: true }));
    const dead = { source: new Source(context, deadLetters, { behaves: true }), mayBeMissing: true };
    context.spawn('dead-letters', (user) => consumeOverHttp(context, user, dead));
    context.spawn('kicker', (user) => kickBuried(context, user, source));
    context.task('operator', (user) => operate(context, user, queue));
  },
};
