/** The life of a job with npm's node-beanstalk. The producer and the worker connect to different addresses. */
import { Client } from 'node-beanstalk';

async function connect(address) {
  const [host, port] = address.split(':');
  const client = new Client({ host, port: Number(port) });
  await client.connect();
  return client;
}

const show = (step, outcome) => console.log(JSON.stringify([step, outcome]));
const stable = ({ id: _id, age: _age, file: _file, 'time-left': _left, ...rest }) => rest;
const [producer, worker] = await Promise.all(process.argv.slice(2, 4).map(connect));

show('use', await producer.use('mail/eu'));
show('watch', [await worker.watch('mail/eu'), await worker.ignore('default'), await worker.ignore('mail/eu')]);
show('empty', await worker.reserveWithTimeout(0));
const late = await producer.put({ n: 'late' }, 30, 10, 100);
const plain = await producer.put({ n: 'plain' }, 30, 10);
const urgent = await producer.put({ n: 'urgent' }, 30, 1);
show('put', [late.state, plain.state, urgent.state]);
show('peek', [
  (await producer.peekReady()).payload,
  (await producer.peekDelayed()).payload,
  await producer.peekBuried(),
]);
const first = await worker.reserve();
show('reserve', [first.id === urgent.id, first.payload, stable(await producer.statsJob(first.id))]);
show('not the holder', [await producer.delete(first.id), await producer.touch(first.id)]);
show('touch and release', [await worker.touch(first.id), await worker.release(first.id, 20, 0)]);
const second = await worker.reserve();
show('bury', [second.payload, await worker.bury(second.id, 5), stable(await worker.statsJob(second.id))]);
show('kick', [await producer.kick(10), await producer.kickJob(late.id), await producer.kick(10)]);
for (let job = await worker.reserveWithTimeout(0); job !== null; job = await worker.reserveWithTimeout(0))
  show('work', [job.payload, await worker.delete(job.id)]);
const tube = await producer.statsTube('mail/eu');
show('stats', [
  tube.name,
  tube['total-jobs'],
  tube['cmd-delete'],
  Object.keys(tube),
  Object.keys(await producer.stats()),
]);
show('lists', [await producer.listTubes(), await producer.listTubeUsed(), await worker.listTubesWatched()]);
show('gone', [await producer.peek(plain.id), await producer.statsJob(plain.id), await producer.statsTube('none')]);
await Promise.all([producer.disconnect(), worker.disconnect()]);
