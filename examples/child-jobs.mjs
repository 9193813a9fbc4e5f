// Adds up the squares from 1 to N, with one child job for each. Kill a worker or a node meanwhile: the sum stays right.
//
//   node child-jobs.mjs work       (as many as you like)
//   node child-jobs.mjs sum 1000
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'flotilla/client';

const [command, count] = process.argv.slice(2);
const client = await connect(process.env.BROKERS ?? '127.0.0.1:9092');
const options = { lock: '5s', retry: ['1s'], maxAttempts: 10 };
const sums = await client.queue('sums', { ...options, keepResults: '1h' });
const squares = await client.queue('squares', { ...options, partitions: 3 });

if (command === 'sum') {
  const sent = await sums.send(Number(count), { jobId: `sum-${count}` });
  console.log(JSON.stringify(await sums.result(sent)));
  await client.close();
} else {
  sums.work(async (job) => {
    if (job.stage === null) {
      const numbers = Array.from({ length: job.json() }, (_, index) => index + 1);
      // The key spreads the children over the partitions.
      const children = numbers.map((value) => ({ queue: squares, value, options: { key: String(value) } }));
      return job.waitFor('squared', children, { timeout: '10m' });
    }
    let [children, sum] = [0, 0];
    for await (const child of job.children()) [children, sum] = [children + 1, sum + child.result];
    return { children, sum };
  });
  squares.work(
    async (job) => {
      console.log(`squaring ${job.json()} as ${job.id}`);
      await sleep(20);
      return job.json() ** 2;
    },
    { concurrency: 8 },
  );
}
