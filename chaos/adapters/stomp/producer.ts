/** A STOMP producer. It pipelines sends, commits and aborts transactions, and now and then sends a frame that ends its connection. */
import { StompClient } from '../../wire/index.ts';
import type { StompFrame, StompHeaders } from '../../wire/index.ts';
import { compose, sendInRounds, track } from '../programs/index.ts';
import type { Connector, Outgoing, SendPlan } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

export const STOMP: Connector<StompClient> = [() => new StompClient(), 'stomp'];

const IN_TRANSACTION = { transaction: 'sends' };

export const failureOf = ({ command, body }: StompFrame): string | null => (command === 'ERROR' ? body : null);

export function headersOf(destination: string, { headers, delayMs, group }: Outgoing): StompHeaders {
  return {
    destination,
    ...headers,
    ...(group !== undefined && { JMSXGroupID: group }),
    ...(delayMs > 0 && { AMQ_SCHEDULED_DELAY: delayMs }),
  };
}

/** The receipt of the last message covers them all. */
export function sendOverStomp(client: StompClient, destination: string, batch: readonly Outgoing[]): Promise<void> {
  const frames = batch.map((each) => ['SEND', headersOf(destination, each), each.message.body.toString()] as const);
  const last = frames.pop();
  for (const frame of frames) client.send(...frame);
  return last === undefined ? Promise.resolve() : track(batch, client.request(...last).then(failureOf));
}

export function produceOverStomp(context: ScenarioContext, user: User, plan: SendPlan): Promise<void> {
  const round = async (client: StompClient): Promise<void> => {
    const batch = Array.from({ length: user.pick(1, 2, 4) }, () => compose(context, user, plan));
    const kind = user.pick('receipts', 'receipts', 'receipt', 'commit', 'commit', 'abort');
    if (kind === 'receipt') return sendOverStomp(client, plan.topic, batch);
    if (kind === 'receipts') {
      const sent = batch.map((each) => sendOverStomp(client, plan.topic, [each]));
      return void (await Promise.all([...sent, user.oneIn(8) && client.request('SEND')]));
    }
    client.send('BEGIN', IN_TRANSACTION);
    for (const each of batch)
      client.send('SEND', { ...headersOf(plan.topic, each), ...IN_TRANSACTION }, each.message.body.toString());
    if (kind === 'commit') return track(batch, client.request('COMMIT', IN_TRANSACTION).then(failureOf));
    for (const { message } of batch) message.refused('');
    if (user.oneIn(3)) client.end();
    else await client.request('ABORT', IN_TRANSACTION);
  };
  return sendInRounds(context, user, STOMP, plan, round, (client) => client.logIn());
}
