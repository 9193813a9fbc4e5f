/** The connections and sessions of the AMQP 1.0 clients. Each draws its frame size and the first values of its counters. */
import { Amqp1Client } from '../../wire/index.ts';
import type { Amqp1Error, Amqp1Session, Amqp1SessionOptions } from '../../wire/index.ts';
import { checkRefusal } from '../programs/index.ts';
import type { Connector } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

export const connectorOf = (user: User): Connector<Amqp1Client> => [() => new Amqp1Client(user.ports.clock), 'amqp'];

export const describe = (error: Amqp1Error): string =>
  error === null ? 'no error' : `${error.condition}: ${error.description}`;

/** @param isJms the node gives Qpid JMS the delivery counts and releases of ActiveMQ */
export async function logIn(context: ScenarioContext, user: User, client: Amqp1Client, isJms = false): Promise<void> {
  const since = context.ledger.now();
  const properties = new Map(isJms ? [['product', 'QpidJMS']] : []);
  user.lastRequest = () => client.lastSent;
  onClose(client, () => {
    if (client.error !== null)
      checkRefusal(context, since, `the broker closed the connection of ${user.name} (${describe(client.error)})`);
  });
  await client.login({ open: { containerId: context.name, maxFrameSize: user.pick(512, 512, 8192), properties } });
}

/** Adds to what the client does when it closes. */
export function onClose(client: Amqp1Client, listener: () => void): void {
  const earlier = client.onClose;
  client.onClose = () => {
    earlier();
    listener();
  };
}

/** In half of the sessions, the client's transfer ids, delivery ids and delivery counts wrap within a few messages. */
export function beginSession(user: User, client: Amqp1Client, options: Amqp1SessionOptions = {}): Amqp1Session {
  const firstId = user.oneIn(2) ? 0 : 2 ** 32 - 1 - user.random.below(8);
  return client.begin({ firstId, payloadBytesMax: user.pick(60, 400, 8000), ...options });
}
