/** Transfers over AMQP and STOMP. A commit takes one or two inputs, and now and then the client hangs up in the middle of it. */
import type { StompClient } from '../../wire/index.ts';
import { AmqpUser, PRECONDITION_FAILED } from '../amqp/amqp-user.ts';
import type { Channel } from '../amqp/channel.ts';
import type { TrackedDelivery } from '../ledger/index.ts';
import { optionHeadersOf, reconnecting } from '../programs/index.ts';
import { failureOf, headersOf, STOMP } from '../stomp/producer.ts';
import { untilClosed } from '../user.ts';
import type { Bank, CommitOutcome, Mover, Output } from './bank.ts';

const THINK_MS = 20;
/** About the duration of a commit. */
const HANG_UP_MS = 8;
const IN_TRANSACTION = { transaction: 'transfer' };

function outcomeOf(error: string | null): CommitOutcome {
  if (error === null) return { kind: 'committed' };
  return { kind: error.includes('rolled back') ? 'refused' : 'unknown', reason: error };
}

function transferOverAmqp(amqp: AmqpUser, channel: Channel, bank: Bank): Promise<boolean> {
  const { context, user } = amqp;
  const taken = [...channel.held.values()].slice(0, user.pick(1, 2));
  const inputs = taken.map(({ delivery }) => delivery);
  return bank.transfer(user, inputs, async (outputs) => {
    for (const each of outputs) channel.send(each.message, { routingKey: each.target, headers: optionHeadersOf(each) });
    for (const received of taken) channel.settle(received, 'ack');
    const committed = channel.commit();
    if (context.isBusy() && user.oneIn(10)) await user.pause(HANG_UP_MS).then(() => amqp.disconnect('reset'));
    return outcomeOf((await committed) ? null : channel.errorText);
  });
}

export const moveOverAmqp: Mover = async (context, user, bank) => {
  const amqp = new AmqpUser(context, user);
  for (;;) {
    const channel = await amqp.channel('tx');
    // The bank judges a failed commit.
    channel.expectedErrors.add(PRECONDITION_FAILED);
    let wake = (): void => undefined;
    void channel.ended.then(() => wake());
    await channel.consume(bank.source, user.pick(1, 3), () => wake());
    while (channel.isOpen) {
      if (channel.held.size === 0) await new Promise<void>((resolve) => (wake = resolve));
      await user.pause(THINK_MS);
      if (channel.isOpen) await transferOverAmqp(amqp, channel, bank);
    }
    await user.pause(100);
  }
};

async function commitOverStomp(
  client: StompClient,
  ackIds: readonly string[],
  outputs: readonly Output[],
): Promise<CommitOutcome> {
  client.send('BEGIN', IN_TRANSACTION);
  for (const each of outputs)
    client.send('SEND', { ...headersOf(each.target, each), ...IN_TRANSACTION }, each.message.body.toString());
  for (const id of ackIds) client.send('ACK', { id, ...IN_TRANSACTION });
  const response = await untilClosed(client.request('COMMIT', IN_TRANSACTION));
  return outcomeOf(response === null ? '' : failureOf(response));
}

export const moveOverStomp: Mover = (context, user, bank) =>
  reconnecting(context, user, STOMP, async (client) => {
    if (failureOf(await client.logIn()) !== null) return;
    const consumer = bank.source.consumer(user.name);
    const held: { readonly id: string; readonly delivery: TrackedDelivery }[] = [];
    client.onClose = () => consumer.close();
    client.onFrame = ({ command, headers, body }) => {
      if (command === 'ERROR') return client.destroy();
      const delivery = consumer.received(Buffer.from(body), headers);
      if (delivery !== null) held.push({ id: headers['ack'] ?? '', delivery });
    };
    const flow = { ack: 'client-individual', 'activemq.prefetchSize': user.pick(1, 3) };
    client.send('SUBSCRIBE', { id: 'source', destination: bank.source.name, ...flow });
    for (;;) {
      if (held.length === 0) await client.nextFrame();
      await user.pause(THINK_MS);
      if (client.closed) return;
      if (context.isBusy() && user.oneIn(10)) void user.pause(HANG_UP_MS).then(() => client.destroy());
      const taken = held.splice(0, user.pick(1, 2));
      const [ids, inputs] = [taken.map(({ id }) => id), taken.map(({ delivery }) => delivery)];
      if (!(await bank.transfer(user, inputs, (outputs) => commitOverStomp(client, ids, outputs)))) return;
    }
  });
