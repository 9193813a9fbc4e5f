/**
 * Publishes an event if and only if a database transaction commits, even if the sender fails in between.
 *
 *   npm start       then, in another terminal: node examples/transactional-send.mjs [host:port]
 */
import { connect } from 'flotilla/client';

const client = await connect(process.argv[2] ?? '127.0.0.1:9092');
const events = await client.queue('order-events');

// Stands for a table that is written in the same database transaction as the order.
const committed = new Set();

const orders = client.transactions('order-service', {
  check: ({ id }) => (committed.has(id) ? 'commit' : 'rollback'),
  checkAfter: '1s',
});

await orders.send('order-events', 'order 1 was placed', (id) => {
  committed.add(id);
  return 'commit';
});
await orders.send('order-events', 'order 2 was placed', () => 'rollback');
await orders
  .send('order-events', 'order 3 was placed', (id) => {
    committed.add(id);
    throw new Error('the database connection broke after the commit');
  })
  .catch((error) => console.log(`${error.message}; a check-back will decide`));

for (let count = 0; count < 2; count += 1) {
  const [message] = await events.receive({ wait: '30s' });
  console.log(message.text());
  await message.ack();
}
await client.close();
