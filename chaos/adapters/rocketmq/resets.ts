/** Resets the offset of a running pull consumer, as `mqadmin` does. A confirmed reset must outlast the consumer's stale commits. */
import { REQUEST, RESPONSE } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import type { RemotingClient } from '../../wire/index.ts';
import { checkRefusal, reconnecting } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { failureOf, REMOTING } from './remoting.ts';

const ROUND_MS = 700;

/** Resolves to false if the outcome of a request is unknown. It may then still take effect, so the group is given up. */
async function round(context: ScenarioContext, user: User, client: RemotingClient, group: string): Promise<boolean> {
  const { ledger, health, name: topic } = context;
  const since = ledger.now();
  const queue = { consumerGroup: group, topic, queueId: 0 };
  const call = async (code: number, fields: Record<string, string | number>): Promise<number | null> => {
    const response = await client.call(code, fields);
    const failure = failureOf(response);
    if (failure !== null) checkRefusal(context, since, `request ${code} of ${user.name} failed (${failure})`);
    return failure === null ? Number(response.fields['offset'] ?? 0) : null;
  };
  const report = (what: string): boolean => {
    if (!health.mayBeUnsynced(0, ledger.now()))
      ledger.report('A1', `the offset of group ${group} was reset, but ${what}`);
    return false;
  };
  const end = await call(REQUEST.maxOffset, queue);
  if (end === null || (await call(REQUEST.updateOffset, { ...queue, commitOffset: end })) === null) return false;
  if (end === 0) return true;
  const offset = user.random.below(end);
  if ((await call(REQUEST.resetOffsets, { group, topic, queueId: 0, timestamp: 0, offset })) === null) return false;
  await user.pause(ROUND_MS / 4);
  if ((await call(REQUEST.updateOffset, { ...queue, commitOffset: end })) === null) return false;
  const pulled = await client.pull(topic, end, queue);
  if (!['OFFSET_RESET', 'FOUND', 'OFFSET_OVERFLOW_ONE', 'NO_MATCHED_MESSAGE'].includes(pulled.remark ?? ''))
    return false;
  if (pulled.code !== RESPONSE.offsetMoved || pulled.next !== offset)
    return report(`its consumer was sent to ${pulled.next} instead of ${offset}`);
  const committed = await call(REQUEST.queryOffset, queue);
  if (committed === null) return false;
  if (committed !== offset) return report(`it is ${committed} instead of ${offset}`);
  await client.pull(topic, offset, queue);
  return true;
}

/** Its groups are not in the ledger. The topic has the scenario's name. */
export function resetOverRemoting(context: ScenarioContext, user: User): Promise<void> {
  let groups = 0;
  const work = async (client: RemotingClient): Promise<void> => {
    const group = `${context.name}-reset-${(groups += 1)}`;
    while (context.isBusy() && (await round(context, user, client, group))) await user.pause(ROUND_MS);
  };
  return reconnecting(context, user, REMOTING, work, () => context.isBusy());
}
