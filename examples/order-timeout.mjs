/**
 * Cancels orders that are not paid in time. Each order sets a timer, which is a delayed message, and a payment cancels it.
 *
 *   npm start       then, in another terminal: node examples/order-timeout.mjs [host:port]
 */
import { connect } from 'flotilla/client';

const client = await connect(process.argv[2] ?? '127.0.0.1:9092');
const timeouts = await client.queue('order-timeouts');
const orders = new Map();

async function place(id) {
  const timer = await timeouts.send({ id }, { delay: '2s' });
  orders.set(id, { state: 'unpaid', timer: timer.id });
}

async function pay(id) {
  orders.get(id).state = 'paid';
  await timeouts.cancel(orders.get(id).timer);
}

await place('order-1');
await place('order-2');
await pay('order-1');

await new Promise((done) => {
  timeouts.work((message) => {
    // A payment can arrive just as its timer fires, so check the order itself.
    const order = orders.get(message.json().id);
    if (order?.state !== 'unpaid') return;
    order.state = 'cancelled';
    done();
  });
});

for (const [id, { state }] of orders) console.log(`${id}: ${state}`);
await client.close();
