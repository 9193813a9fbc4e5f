/**
 * A message whose handler always throws is retried on a schedule, and then moves to the dead-letter queue.
 *
 *   npm start       then, in another terminal: node examples/dead-letter.mjs [host:port]
 */
import { connect } from 'flotilla/client';

const client = await connect(process.argv[2] ?? '127.0.0.1:9092');
const webhooks = await client.queue('webhooks', { retry: ['200ms', '1s'] });
const deadLetters = await client.queue('webhooks.dlq');

await webhooks.send({ url: 'https://example.org/hook' });
webhooks.work(
  () => {
    throw new Error('503 Service Unavailable');
  },
  { onError: (error, message) => console.log(`attempt ${message?.attempts} failed: ${error.message}`) },
);

const [letter] = await deadLetters.receive({ wait: '30s' });
const { origin, reason, attempts } = letter.deadLetter;
console.log(`dead letter from ${origin.topic} after ${attempts} deliveries (reason: ${reason}):`, letter.json());
await letter.ack();
await client.close();
