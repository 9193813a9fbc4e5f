/** An operator keeps trying to add partitions to an ordered queue that is in use. No key's messages may overtake each other. */
import { AdminClient, ClientError } from '../../../src/client/index.ts';
import type { QueueMessage } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import { createQueue } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { connectNatively, insist, orClientError } from './clients.ts';

const KEYS = ['a', 'b', 'c', 'd'] as const;
const PARTITIONS_MAX = 4;
/** `Health` takes this long to notice a fault that is no decision. */
const NOTICE_MS = 200;

export async function growOrderedQueue(context: ScenarioContext): Promise<void> {
  const { ledger, health, stage } = context;
  const name = `${context.name}-ordered`;
  await createQueue(context, name, { 'queue.order': 'key', 'queue.lock.ms': 2000 });
  /** By key: the numbers of confirmed messages that no handler has finished. */
  const unfinished = new Map<string, Set<number>>(KEYS.map((key) => [key, new Set()]));
  const finished = new Set<number>();
  const growths: { readonly from: number; until: number }[] = [];
  // A leader's pause of its publishes does not survive a failover.
  const isOwed = (): boolean =>
    !health.mayBeUnsynced(0, ledger.now()) &&
    growths.every(({ from, until }) => health.isCalm(from, Math.min(until + NOTICE_MS, ledger.now())));
  context.task('ordered-sender', async (user) => {
    const { client } = connectNatively(context, user);
    const queue = await insist(context, user, () => client.queue(name));
    for (let number = 0; context.isBusy(); await user.pause(500))
      for (const key of Array<string>(2).fill(user.pick(...KEYS))) {
        const sent = await orClientError(queue.send(String((number += 1)), { key }));
        if (!(sent instanceof ClientError) && !finished.has(number)) unfinished.get(key)?.add(number);
      }
  });
  context.spawn('ordered-worker', async (user) => {
    const handler = async (message: QueueMessage): Promise<void> => {
      const [number, own] = [Number(message.text()), unfinished.get(String(message.key)) ?? new Set<number>()];
      const overtaken = [...own].find((each) => each < number);
      checked('Q7');
      if (overtaken !== undefined && isOwed())
        ledger.report('Q7', `${name} delivered ${number} before ${overtaken} was finished`);
      if (context.isBusy() && user.oneIn(4)) await user.pause(800);
      own.delete(number);
      finished.add(number);
    };
    for (const { client } = connectNatively(context, user); ; await user.pause(200)) {
      const queue = await insist(context, user, () => client.queue(name));
      await orClientError(queue.work(handler, { concurrency: 8 }).done);
    }
  });
  context.task('ordered-grower', async (user) => {
    const admin = new AdminClient(connectNatively(context, user).kafka);
    const count = (): number => stage.cluster.image()?.topicsByName.get(name)?.partitions.length ?? 1;
    while (context.isBusy() && count() < PARTITIONS_MAX) {
      await user.pause(700);
      const growth = { from: ledger.now(), until: Infinity };
      growths.push(growth);
      const result = await orClientError(admin.createPartitions(name, count() + 1));
      growth.until = ledger.now();
      if (result instanceof ClientError && result.message.includes('has unfinished messages')) growths.pop();
    }
  });
}
