/** stompit over TCP: streams, acknowledgements, transactions and a topic. Arguments: addresses. */
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import stompit from 'stompit';

function open(address) {
  const [host, port] = address.split(':');
  const connectHeaders = { host: '/', login: 'admin', passcode: 'admin', 'heart-beat': '1000,1000' };
  return promisify(stompit.connect)({ host, port: Number(port), connectHeaders });
}

const [producer, consumer] = [await open(process.argv[2]), await open(process.argv.at(-1))];
const report = (step, outcome) => console.log(JSON.stringify([step, outcome]));
const send = (headers, body, through = producer) =>
  new Promise((onReceipt) => through.send({ persistent: 'true', ...headers }, { onReceipt }).end(body));

/** Returns a function that waits for `count` more messages. */
function subscribe(headers) {
  const received = [];
  consumer.subscribe(headers, (error, message) => {
    if (error) throw new Error('the subscription failed', { cause: error });
    void buffer(message).then((body) => received.push({ message, body }));
  });
  return async (count) => {
    for (let tries = 0; received.length < count && tries < 500; tries += 1) await sleep(20);
    await sleep(300);
    return received.splice(0);
  };
}
const texts = (all) => all.map(({ body }) => body.toString());

const work = subscribe({ destination: '/queue/stompit', ack: 'client-individual', 'activemq.prefetchSize': 2 });
for (const body of ['a', 'b', 'c']) await send({ destination: '/queue/stompit', 'a:b': 'x\ny:é' }, body);
const first = await work(2);
report('prefetch and headers', [texts(first), first[0].message.headers['a:b']]);
for (const { message } of first) consumer.ack(message);
report('ack', texts(await work(1)));

const bytes = Buffer.from(Array.from({ length: 900_000 }, (_, index) => index % 251));
const large = subscribe({ destination: '/queue/stompit.large' });
await send({ destination: '/queue/stompit.large', 'content-length': bytes.length }, bytes);
report('large binary body', (await large(1))[0].body.equals(bytes));

const committed = subscribe({ destination: '/queue/stompit.tx' });
const [kept, dropped] = [producer.begin(), producer.begin()];
await send({ destination: '/queue/stompit.tx' }, 'dropped', dropped);
await send({ destination: '/queue/stompit.tx' }, 'kept', kept);
dropped.abort();
kept.commit();
report('transactions', texts(await committed(1)));

const prices = subscribe({ destination: '/topic/stompit.>' });
await send({ destination: '/queue/stompit.sync' }, 'the subscription is in place after this receipt', consumer);
await send({ destination: '/topic/stompit.eu.de' }, '1');
report('topic', (await prices(1))[0].message.headers.destination);

await sleep(3500);
await send({ destination: '/queue/stompit.tx' }, 'still connected');
report('heart-beats', texts(await committed(1)));
await Promise.all([producer, consumer].map((client) => promisify(client.disconnect).call(client)));
report('disconnect', true);
