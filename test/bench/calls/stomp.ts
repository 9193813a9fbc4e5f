/** STOMP, with @stomp/stompjs. */
import { connectStomp } from '../../e2e/stomp-client.ts';
import { BODY } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

export async function stompCalls({ cluster }: Site): Promise<Interface> {
  const client = await connectStomp(cluster.nodes[0]?.stomp ?? '');
  const sending = (kind: string, headers: Record<string, string> = {}): Operation => ({
    prepare: (name) => () => client.send(`/${kind}/${name}`, BODY, { persistent: 'true', ...headers }),
  });
  return {
    send: sending('queue'),
    operations: {
      'send, delayed': sending('queue', { AMQ_SCHEDULED_DELAY: '3600000' }),
      'send to a topic': sending('topic'),
      transaction: { prepare: (name) => () => client.sendInTransaction(`/queue/${name}`, BODY), atOnce: 100 },
      subscribe: { prepare: (name) => () => client.subscribe(`/queue/${name}`, {}, () => undefined), atOnce: 100 },
    },
    close: () => client.close(),
  };
}
