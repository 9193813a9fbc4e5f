/** `npm run task -- failover stomp`: the crash test, with @stomp/stompjs over WebSocket. A message counts as confirmed with its receipt. */
import { connectStomp } from '../../e2e/stomp-client.ts';
import { runFailover } from '../failover.ts';

await runFailover({
  protocol: 'stomp',
  async connect(address, queue) {
    const client = await connectStomp(address);
    return {
      publish: (body) => client.send(`/queue/${queue}`, body, { persistent: 'true' }),
      consume: (onBody) =>
        client.subscribe(`/queue/${queue}`, { ack: 'client-individual' }, (message) => {
          onBody(message.body);
          message.ack();
        }),
      isOpen: () => client.isOpen(),
      close: () => client.close(),
    };
  },
});
