/** @stomp/stompjs over WebSocket. With STOMP_TCP=1 it uses TCP, to record a broker without that port. Arguments: addresses. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@stomp/stompjs';
import { WebSocket } from 'ws';

function overTcp(address) {
  const [host, port] = address.split(':');
  const tcp = connect({ host, port: Number(port) });
  const socket = { url: address, readyState: 0, send: (data) => tcp.write(Buffer.from(data)), close: () => tcp.end() };
  tcp
    .on('connect', () => Object.assign(socket, { readyState: 1 }).onopen())
    .on('data', (data) => socket.onmessage({ data: new Uint8Array(data).buffer }));
  tcp.on('close', () => socket.onclose({}));
  return socket;
}

function open(address, options = {}) {
  const webSocketFactory = () =>
    process.env.STOMP_TCP === '1'
      ? overTcp(address)
      : new WebSocket(`ws://${address}/stomp`, ['v12.stomp', 'v11.stomp']);
  return new Promise((resolve) => {
    const beats = { heartbeatIncoming: 1000, heartbeatOutgoing: 1000, reconnectDelay: 0 };
    const client = new Client({ webSocketFactory, ...beats, ...options, onConnect: () => resolve(client) });
    client.activate();
  });
}

let receipts = 0;
const report = (step, outcome) => console.log(JSON.stringify([step, outcome]));
const confirmed = (client, act) =>
  new Promise((resolve) => {
    const receipt = `r${(receipts += 1)}`;
    client.watchForReceipt(receipt, resolve);
    act({ receipt });
  });
const publish = (client, destination, content, headers = {}) =>
  confirmed(client, (receipt) => client.publish({ destination, ...content, headers: { ...headers, ...receipt } }));

/** Resolves to a function that waits for `count` more messages. */
async function subscribe(client, destination, headers = {}) {
  const received = [];
  await confirmed(client, (receipt) =>
    client.subscribe(destination, (each) => received.push(each), { ...headers, ...receipt }),
  );
  return async (count) => {
    for (let tries = 0; received.length < count && tries < 500; tries += 1) await sleep(20);
    await sleep(300);
    return received.splice(0);
  };
}
const texts = (all) => all.map(({ body }) => body);

const producer = await open(process.argv[2], { splitLargeFrames: true });
const consumer = await open(process.argv.at(-1));
report('version', consumer.connectedVersion);

const inbox = await subscribe(consumer, '/queue/stompjs', { ack: 'client' });
const [text, bytes] = ['ü'.repeat(100_000), Uint8Array.from({ length: 70_000 }, (_, index) => index)];
await publish(producer, '/queue/stompjs', { body: text }, { note: 'a:b\\c\r\n' });
await publish(producer, '/queue/stompjs', { binaryBody: bytes });
const [first, second] = await inbox(2);
report('text and bytes', [first.body === text, first.headers.note, Buffer.from(bytes).equals(second.binaryBody)]);
report('ack', (await confirmed(consumer, (receipt) => second.ack(receipt))).command);

const chat = await subscribe(consumer, '/topic/stompjs.*', { selector: "room = 'b'" });
const transaction = producer.begin();
for (const room of ['a', 'b'])
  await publish(producer, '/topic/stompjs.chat', { body: room }, { room, transaction: transaction.id });
const before = texts(await chat(0));
transaction.commit();
report('topic, selector and transaction', [before, texts(await chat(1))]);

const [requests, replies] = [
  await subscribe(consumer, '/queue/stompjs.rpc'),
  await subscribe(producer, '/temp-queue/r'),
];
await publish(producer, '/queue/stompjs.rpc', { body: 'ping' }, { 'reply-to': '/temp-queue/r', 'correlation-id': '7' });
const [{ headers }] = await requests(1);
await sleep(3500);
await publish(consumer, headers['reply-to'], { body: 'pong' }, { 'correlation-id': headers['correlation-id'] });
const [reply] = await replies(1);
report('request and reply, after heart-beats', [reply.body, reply.headers['correlation-id']]);

await Promise.all([producer.deactivate(), consumer.deactivate()]);
report('disconnect', true);
