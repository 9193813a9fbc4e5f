/** Delays near and far beyond the retention of a topic with subscriptions. Such a message is refused, or else kept until it is due. */
import { QueueAdmin } from '../../../src/client/index.ts';
import type { Client } from '../../../src/client/index.ts';
import { compose, createQueue, Source } from '../programs/index.ts';
import type { Outgoing } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { connectNatively, insist, sendNatively, workNatively } from './clients.ts';

const RETENTION_MS = 1000;
const FAR_MS = 10 * 86_400_000;
const MESSAGES = 8;
/** After this, retention has looked at every message. */
const CHECKED_MS = RETENTION_MS + 2500;
const DELIVERY_MS = 500;

export async function delayNearRetention(context: ScenarioContext): Promise<void> {
  const { ledger, health } = context;
  const [topic, group] = [`${context.name}-reminders`, 'reminders'];
  const configs = { 'queue.mode': 'subscriptions', 'retention.ms': RETENTION_MS, 'segment.ms': 300 };
  await createQueue(context, topic, configs);
  const queue = ledger.queue(topic, { topic: null });
  // Retention may take a message that a fault has kept waiting, so the ledger owes none. The checks are below.
  const retained = ledger.condition(true);
  retained.set(false);
  const plan = { topic, everyMs: 0, next: () => ({ to: [{ queue, when: [retained] }], mayBeRefused: true }) };
  const open = async (client: Client) => (await client.fanout(topic)).subscribe(group);
  const source = new Source(context, queue, { behaves: true });
  context.spawn('reminded', (user) => workNatively(context, user, { source, open }));
  context.task('reminder', async (user) => {
    const { client, kafka } = connectNatively(context, user);
    await insist(context, user, () => open(client));
    const sender = await insist(context, user, () => client.fanout(topic));
    const sent: Outgoing[] = [];
    while (sent.length < MESSAGES && context.isBusy()) {
      const outgoing = compose(context, user, plan, {
        delayMs: user.pick(FAR_MS, 0.9 * RETENTION_MS, 2 * RETENTION_MS),
      });
      sent.push(outgoing);
      await sendNatively(sender, outgoing);
      await user.pause(150);
    }
    await user.sleep(CHECKED_MS);
    while (context.isBusy()) await user.sleep(DELIVERY_MS);
    const peek = () => new QueueAdmin(kafka).peek({ topic, group }, { state: 'delayed', max: MESSAGES });
    const waiting = (await insist(context, user, peek)).map(({ value }) => ledger.find(Buffer.from(value ?? [])));
    for (const { message } of sent) {
      const { id, outcome, sentAt, resolvedAt, delayMs } = message;
      const isOwed = delayMs === FAR_MS || health.isCalm(sentAt, sentAt + delayMs + DELIVERY_MS);
      const isKept = waiting.includes(message) || queue.isAcked(message);
      if (outcome === 'confirmed' && isOwed && !isKept && !health.mayBeUnsynced(sentAt, resolvedAt))
        ledger.report('A1', `${topic} discarded ${id} before its delay of ${delayMs} ms was over`);
    }
  });
}
