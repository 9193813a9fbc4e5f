/** Transfers over OpenWire, with a JMS session's range acknowledgements. Now and then the consumer closes before the commit. */
import { ACK, encodeProperties, property } from '../../../src/protocols/openwire/codec/index.ts';
import { OpenWireClient } from '../../wire/index.ts';
import type { OpenWireDelivery } from '../../wire/index.ts';
import type { TrackedDelivery } from '../ledger/index.ts';
import { optionHeadersOf, reconnecting } from '../programs/index.ts';
import { untilClosed } from '../user.ts';
import type { CommitOutcome, Mover, Output } from './bank.ts';

const THINK_MS = 20;
/** About the duration of a commit. */
const HANG_UP_MS = 8;

async function commit(
  client: OpenWireClient,
  inputs: readonly OpenWireDelivery[],
  outputs: readonly Output[],
  closes: boolean,
): Promise<CommitOutcome> {
  const transactionId = client.begin();
  for (const each of outputs) {
    const properties = encodeProperties(
      Object.entries(optionHeadersOf(each)).map(([name, value]) => property(name, 'string', value)),
    );
    client.send(client.message(each.target, each.message.body.toString(), { properties, transactionId }));
  }
  const range = { ackType: ACK.standard, first: inputs[0]?.message.messageId ?? null, count: inputs.length };
  for (const last of inputs.slice(-1)) {
    client.send(client.ack(last, { ...range, transactionId }));
    if (closes) client.send({ kind: 'RemoveInfo', id: last.consumerId, lastDelivered: -2 });
  }
  const response = await untilClosed(client.complete(transactionId, 'commit').then((failure) => ({ failure })));
  if (response === null) return { kind: 'unknown', reason: '' };
  if (response.failure === null) return { kind: 'committed' };
  return { kind: response.failure.includes('TransactionRolledBack') ? 'refused' : 'unknown', reason: response.failure };
}

export const moveOverOpenWire: Mover = async (context, user, bank) => {
  let connections = 0;
  const make = (): OpenWireClient => new OpenWireClient(`${user.name}-${(connections += 1)}`);
  await reconnecting(context, user, [make, 'openwire'], async (client) => {
    if ((await client.logIn()) !== null) return;
    const consumer = bank.source.consumer(user.name);
    const held: (OpenWireDelivery & { readonly tracked: TrackedDelivery })[] = [];
    client.onClose = () => consumer.close();
    client.onDispatch = (delivery) => {
      const tracked = consumer.received(Buffer.from(delivery.body));
      if (tracked !== null) held.push({ ...delivery, tracked });
    };
    if ((await client.request(client.consumer(bank.source.name, { prefetch: user.pick(1, 3) }))) !== null) return;
    for (;;) {
      while (held.length === 0) await client.nextFrame();
      await user.pause(THINK_MS);
      if (client.closed) return;
      if (context.isBusy() && user.oneIn(10)) void user.pause(HANG_UP_MS).then(() => client.destroy());
      const closes = user.oneIn(8);
      const taken = held.splice(0, closes ? Infinity : user.pick(1, 2));
      if (closes) client.onDispatch = () => undefined;
      const isCommitted = await bank.transfer(
        user,
        taken.map(({ tracked }) => tracked),
        (outputs) => commit(client, taken, outputs, closes),
      );
      if (!isCommitted || closes) return;
    }
  });
};
