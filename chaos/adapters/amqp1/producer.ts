/** AMQP 1.0 producers, on a link to their target or on the anonymous relay. */
import type { AnyComposite } from '../../../src/protocols/amqp/v1/codec/composites.ts';
import type { Amqp1Client, Amqp1Link } from '../../wire/index.ts';
import type { TrackedMessage } from '../ledger/index.ts';
import { checkRefusal, compose, reconnecting, sendInRounds } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';
import { beginSession, connectorOf, describe, logIn } from './connection.ts';
import { encode } from './messages.ts';

/** Its `topic` is the address. */
export interface Amqp1Plan extends SendPlan {
  readonly mayVanish?: boolean;
}

interface Sender {
  readonly link: Amqp1Link;
  /** Set on the anonymous relay. */
  readonly to: string | null;
}

async function attach(context: ScenarioContext, user: User, client: Amqp1Client, plan: Amqp1Plan): Promise<Sender> {
  const since = context.ledger.now();
  const to = user.oneIn(3) ? plan.topic : null;
  const link = await beginSession(user, client).sender(to === null ? plan.topic : null);
  const check = (): void => {
    const error = link.detached?.error ?? null;
    const isGone = plan.mayVanish === true && /not-found|resource-deleted/.test(error?.condition ?? '');
    if (error !== null && !isGone) checkRefusal(context, since, `the link of ${user.name} ended (${describe(error)})`);
  };
  link.onDetached = check;
  check();
  return { link, to };
}

function resolve(message: TrackedMessage, outcome: AnyComposite | null): void {
  if (outcome === null) message.unknown();
  else if (outcome.kind === 'accepted') message.confirmed();
  else if (outcome.kind === 'released') message.unroutable();
  else
    message.failed(
      outcome.kind === 'rejected' && outcome.error?.kind === 'error' ? describe(outcome.error) : outcome.kind,
    );
}

/** It pipelines unsettled sends. Now and then it detaches before their outcomes, which must still arrive. */
export function produceOverAmqp1(context: ScenarioContext, user: User, plan: Amqp1Plan): Promise<void> {
  let sender: Sender | null = null;
  const round = async (client: Amqp1Client): Promise<void> => {
    if (sender?.link.session.client !== client || sender.link.detached !== null)
      sender = await attach(context, user, client, plan);
    const { link, to } = sender;
    if (link.detached !== null) return;
    const sent = Array.from({ length: user.pick(1, 2, 4) }, async () => {
      const outgoing = compose(context, user, plan);
      resolve(outgoing.message, await untilClosed(link.send(encode(user, outgoing, to))));
    });
    await Promise.all([...sent, user.oneIn(10) && link.detach()]);
  };
  return sendInRounds(context, user, connectorOf(user), plan, round, (client) => logIn(context, user, client));
}

/** It never hangs up, so each message is owed until the node ends its link or the connection is lost (A15). */
export function producePreSettled(context: ScenarioContext, user: User, plan: Amqp1Plan): Promise<void> {
  const work = async (client: Amqp1Client): Promise<void> => {
    await logIn(context, user, client);
    const { link, to } = await attach(context, user, client, plan);
    const owed: TrackedMessage[] = [];
    try {
      while (context.isBusy() && link.detached === null) {
        const outgoing = compose(context, user, plan);
        outgoing.message.unconfirmed();
        owed.push(outgoing.message);
        await link.send(encode(user, outgoing, to), { settled: true });
        await user.pause(plan.everyMs);
      }
      await link.until('detach');
    } finally {
      for (const message of owed) message.unknown();
    }
  };
  return reconnecting(context, user, connectorOf(user), work, () => context.isBusy());
}
