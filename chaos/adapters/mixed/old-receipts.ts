/** A queue is deleted and created again with a message at the same offset. A receipt of the old queue must not settle it. */
import { Api } from '../http/api.ts';
import type { Received } from '../http/clients.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

/** Acknowledges a message, and resolves to whether the broker accepted that. */
type Acknowledge = () => Promise<boolean>;

const INCARNATIONS = 3;
const SETTLE_MS = 50;

export async function reuseOldReceipts(context: ScenarioContext, user: User): Promise<void> {
  const { ledger, health, stage } = context;
  const [name, api, { client }] = [`${context.name}-again`, new Api(context, user), connectNatively(context, user)];
  const overHttp = async (): Promise<Acknowledge | null> => {
    const { body } = await api.request<Received>(`POST /queues/${name}/receive?wait=1s`);
    const receipts = body.messages?.map(({ receipt }) => receipt) ?? [];
    const settle = () => api.request(`POST /queues/${name}/settle`, { receipts }, [409]);
    return receipts.length === 0 ? null : async () => (await settle()).status === 200;
  };
  const natively = async (): Promise<Acknowledge | null> => {
    const [message] = await insist(context, user, async () => (await client.queue(name)).receive({ wait: 1000 }));
    return message === undefined ? null : async () => (await orClientError(message.ack())) === true;
  };
  const receive = user.pick(overHttp, natively);
  const since = ledger.now();
  let old: Acknowledge | null = null;
  for (let round = 0; round < INCARNATIONS && context.isBusy(); round += 1) {
    if (round > 0) await api.insist(`DELETE /topics/${name}`);
    await api.insist('POST /queues', { name, replicationFactor: Math.min(3, stage.nodes) });
    await user.sleep(SETTLE_MS);
    await api.request(`POST /queues/${name}/messages`, { records: [{ value: `${round}` }] });
    const current = await receive();
    if ((await old?.()) === true && health.isCalm(since, ledger.now()))
      ledger.report('A2', `${name} accepted a receipt from before it was deleted and created again`);
    old = current;
  }
}
