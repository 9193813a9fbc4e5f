/** Transfers over AMQP 1.0, as Qpid JMS makes them. Now and then it rolls back, or detaches its consumer before the commit. */
import type { Amqp1Link } from '../../wire/index.ts';
import type { TrackedDelivery } from '../ledger/index.ts';
import { reconnecting, Source } from '../programs/index.ts';
import type { CommitOutcome, Mover, Output } from '../transfers/bank.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';
import { beginSession, connectorOf, describe, logIn, onClose } from './connection.ts';
import { encode, receive } from './messages.ts';

const THINK_MS = 20;
/** About the duration of a commit. */
const HANG_UP_MS = 8;
const NO_RESPONSE: CommitOutcome = { kind: 'unknown', reason: '' };

interface Links {
  readonly coordinator: Amqp1Link;
  readonly relay: Amqp1Link;
  readonly receiver: Amqp1Link;
}

async function transact(
  user: User,
  { coordinator, relay, receiver }: Links,
  ids: readonly number[],
  outputs: readonly Output[],
  ending: 'commit' | 'rollback' | 'detach',
): Promise<CommitOutcome> {
  const declared = await coordinator.send({ command: { kind: 'declare' } });
  if (declared?.kind !== 'declared') return { kind: 'refused', reason: 'no transaction was declared' };
  const state = { kind: 'transactional-state', txnId: declared.txnId } as const;
  const hasCredit = relay.credit >= outputs.length;
  const sent = outputs.map((each) => untilClosed(relay.send(encode(user, each, `/queues/${each.target}`), { state })));
  // The discharge must not overtake a send that waits for credit.
  if (!hasCredit) await Promise.all(sent);
  for (const id of ids) receiver.session.settle(id, { ...state, outcome: { kind: 'accepted' } });
  if (ending === 'detach') await receiver.detach();
  const fail = ending === 'rollback';
  const outcome = await coordinator.send({ command: { kind: 'discharge', txnId: declared.txnId, fail } });
  if (outcome?.kind === 'accepted') return fail ? { kind: 'refused', reason: '' } : { kind: 'committed' };
  if (outcome?.kind !== 'rejected' || outcome.error?.kind !== 'error') return NO_RESPONSE;
  const isRolledBack = outcome.error.condition === 'amqp:transaction:rollback';
  return { kind: isRolledBack ? 'refused' : 'unknown', reason: describe(outcome.error) };
}

export const moveOverAmqp1: Mover = (context, user, bank) =>
  reconnecting(context, user, connectorOf(user), async (client) => {
    await logIn(context, user, client, true);
    const session = beginSession(user, client);
    const [coordinator, relay, receiver] = await Promise.all([
      session.sender(null, { target: { kind: 'coordinator' } }),
      session.sender(null),
      session.receiver(`/queues/${bank.source.name}`),
    ]);
    const [source, consumer] = [new Source(context, bank.source), bank.source.consumer(user.name)];
    const held: { readonly id: number; readonly delivery: TrackedDelivery }[] = [];
    let wake = (): void => undefined;
    onClose(client, () => consumer.close());
    receiver.onDetached = () => wake();
    receiver.onDelivery = (received) => {
      const delivery = receive(context, source, consumer, received);
      if (delivery !== null) held.push({ id: received.deliveryId, delivery });
      wake();
    };
    const prefetch = user.pick(1, 3);
    while (receiver.detached === null) {
      await receiver.flow(Math.max(0, prefetch - held.length));
      if (held.length === 0) await client.wait((resolve) => (wake = resolve));
      await user.pause(THINK_MS);
      if (client.closed || receiver.detached !== null) return;
      if (source.misbehaves(user, 10)) void user.pause(HANG_UP_MS).then(() => client.destroy());
      const ending = source.misbehaves(user, 4) ? user.pick('rollback', 'detach') : 'commit';
      if (ending === 'detach') consumer.close();
      const taken = held.splice(0, user.pick(1, 2));
      const [ids, inputs] = [taken.map(({ id }) => id), taken.map(({ delivery }) => delivery)];
      await bank.transfer(user, inputs, async (outputs) => {
        const outcome = await untilClosed(transact(user, { coordinator, relay, receiver }, ids, outputs, ending));
        return outcome ?? NO_RESPONSE;
      });
    }
  });
