/** AMQP 1.0, with rhea, on one connection. */
import { once } from 'node:events';
import rhea from 'rhea';
import type { Connection, Delivery, EventContext, Message, Receiver, Sender } from 'rhea';
import { present } from '../../../raft/index.ts';
import { BODY, times } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

const FEW = 16;
/** rhea's default holds fewer deliveries than a row has in progress. */
const SESSION_DELIVERIES = 16_384;
const CONTENT: Message = { body: rhea.message.data_section(Buffer.from(BODY)), durable: true };

/** Resolves each call of the result with the next message of the link. */
function messagesOf(link: Receiver): () => Promise<EventContext> {
  const waiting: ((context: EventContext) => void)[] = [];
  link.on('message', (context: EventContext) => waiting.shift()?.(context));
  return () =>
    new Promise((resolve) => {
      waiting.push(resolve);
      link.add_credit(1);
    });
}

async function sendsOf(link: Sender): Promise<(fields?: Partial<Message>) => Promise<void>> {
  const waiting = new Map<Delivery | undefined, PromiseWithResolvers<void>>();
  for (const outcome of ['accepted', 'released', 'rejected'])
    link.on(outcome, ({ delivery }: EventContext) => {
      const { resolve, reject } = present(waiting.get(delivery), 'a send in progress');
      waiting.delete(delivery);
      if (outcome === 'accepted') resolve();
      else reject(new Error(`a send was ${outcome}: ${JSON.stringify(delivery?.remote_state)}`));
    });
  await once(link, 'sendable');
  return (fields) => waiting.getOrInsert(link.send({ ...CONTENT, ...fields }), Promise.withResolvers<void>()).promise;
}

/** The link pair `/management`, in a session of its own. The result rejects unless the response reports success. */
async function managementOf(
  connection: Connection,
): Promise<(method: string, path: string, body?: object) => Promise<void>> {
  const session = connection.create_session();
  session.begin();
  const pair = { name: 'management', properties: { paired: true } };
  const requests = session.open_sender({ ...pair, target: '/management' });
  await once(requests, 'sendable');
  // rhea keeps a session's links by name, so the second link would replace the first, which would never send again.
  Object.assign((session as unknown as { readonly links: object }).links, { requests });
  const responses = session.open_receiver({ ...pair, source: '/management', credit_window: 0 });
  await once(responses, 'receiver_open');
  const next = messagesOf(responses);
  return async (subject, to, body) => {
    requests.send({ subject, to, reply_to: '$me', body: body ?? null });
    const { message } = await next();
    if (!(Number(message?.subject) < 300)) throw new Error(`${subject} ${to}: ${message?.subject} ${message?.body}`);
  };
}

const managing = (
  connection: Connection,
  request: (name: string, index: number) => [method: string, path: string, body?: object],
): Operation => ({
  async prepare(name) {
    const manage = await managementOf(connection);
    await manage('PUT', `/queues/${name}`, {});
    return (at) => manage(...request(name, at));
  },
  atOnce: FEW,
});

export async function amqp1Calls({ cluster }: Site): Promise<Interface> {
  const { hostname: host, port } = new URL(`tcp://${cluster.nodes[0]?.amqp}`);
  const login = { username: 'guest', password: 'guest' };
  const options = { reconnect: false, tcp_no_delay: true, session_buffer_size: SESSION_DELIVERIES };
  const connection = rhea.create_container().connect({ host, port: Number(port), ...login, ...options });
  await once(connection, 'connection_open');
  const sender = (address?: string): ReturnType<typeof sendsOf> =>
    sendsOf(connection.open_sender({ target: address === undefined ? {} : { address } } as { target: never }));
  const sending = (
    address: (name: string) => string | undefined,
    fields: (index: number) => Partial<Message> = () => ({}),
  ): Operation => ({ prepare: (name) => sender(address(name)).then((send) => (at) => send(fields(at))) });
  const receiver = async (address: string, fields: object = {}): Promise<Receiver> => {
    const link = connection.open_receiver({ source: { address, ...fields }, credit_window: 0 });
    await once(link, 'receiver_open');
    return link;
  };
  const detach = (link: Sender | Receiver): Promise<unknown> => {
    link.close();
    return once(link, link.is_sender() ? 'sender_close' : 'receiver_close');
  };
  const receiving = (source?: object): Operation => ({
    async prepare(name, count) {
      const send = await sender(name);
      await times(count, () => send({ application_properties: { kind: 'order' } }));
      return messagesOf(await receiver(name, source));
    },
  });
  const attaching = (attach: (name: string) => Promise<Sender | Receiver>): Operation => ({
    prepare: (name) => sender(name).then(() => () => attach(name).then(detach)),
    atOnce: FEW,
  });
  return {
    send: sending((name) => name),
    operations: {
      'send, delayed': sending(
        (name) => name,
        (at) => ({ message_annotations: { 'x-opt-delivery-delay': 3_600_000 + at } }),
      ),
      'send to a topic': sending((name) => `topic://${name}`),
      'send to an exchange': sending(() => '/exchanges/by-topic/t1.new'),
      'send without a target': sending(
        () => undefined,
        () => ({ to: '/queues/queue-1' }),
      ),
      receive: receiving(),
      'receive with a selector': receiving({ filter: rhea.filter.selector("kind = 'order'") }),
      browse: receiving({ distribution_mode: 'copy' }),
      'attach and detach a sender': attaching(async (name) => {
        const link = connection.open_sender(name);
        await once(link, 'sendable');
        return link;
      }),
      'attach and detach a receiver': attaching(receiver),
      'a temporary queue': attaching(() => receiver('', { address: undefined, dynamic: true })),
      'management, get a queue': managing(connection, (name) => ['GET', `/queues/${name}`]),
      'management, declare a queue': managing(connection, (name, at) => ['PUT', `/queues/${name}-${at}`, {}]),
    },
    close: () => connection.close(),
  };
}
