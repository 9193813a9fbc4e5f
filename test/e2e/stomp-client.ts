/** @stomp/stompjs over WebSocket, with a promise for each receipt. It does not reconnect. */
import { createRequire } from 'node:module';
import { Client } from '@stomp/stompjs';
import type { IMessage, IStompSocket, StompHeaders } from '@stomp/stompjs';

const WebSocket = createRequire(import.meta.url)('ws') as new (url: string, protocols: string[]) => IStompSocket;

export async function connectStomp(address: string) {
  const client = new Client({
    webSocketFactory: () => new WebSocket(`ws://${address}`, ['v12.stomp']),
    reconnectDelay: 0,
  });
  const waiting = new Set<(error: Error) => void>();
  let failure: Error | null = null;
  let receipts = 0;
  const fail = (reason: string): void => {
    failure ??= new Error(reason);
    for (const reject of waiting) reject(failure);
  };
  const until = (start: (done: () => void) => void): Promise<void> =>
    new Promise((resolve, reject) => {
      if (failure !== null) return reject(failure);
      waiting.add(reject);
      start(() => {
        waiting.delete(reject);
        resolve();
      });
    });
  const confirmed = (act: (receipt: StompHeaders) => unknown): Promise<void> =>
    until((done) => {
      const receipt = String((receipts += 1));
      client.watchForReceipt(receipt, done);
      act({ receipt });
    });
  client.onStompError = ({ body }) => fail(body);
  client.onWebSocketClose = () => fail('the connection has closed');
  await until((onConnect) => Object.assign(client, { onConnect }).activate());
  return {
    send: (destination: string, body: string | Uint8Array, headers: StompHeaders = {}) =>
      confirmed((receipt) => {
        const content = typeof body === 'string' ? { body } : { binaryBody: body };
        client.publish({ destination, ...content, headers: { ...headers, ...receipt } });
      }),
    /** Resolves once a transaction with this message is committed. */
    sendInTransaction(destination: string, body: string) {
      const transaction = client.begin();
      client.publish({ destination, body, headers: { transaction: transaction.id } });
      transaction.commit();
      // The library asks for no receipt of a COMMIT, and that of a later frame covers it.
      return confirmed((headers) => client.publish({ destination: '/topic/unheard', headers }));
    },
    subscribe: (destination: string, headers: StompHeaders, onMessage: (message: IMessage) => void) =>
      confirmed((receipt) => client.subscribe(destination, onMessage, { ...headers, ...receipt })),
    isOpen: () => failure === null,
    close: () => client.deactivate(),
  };
}
