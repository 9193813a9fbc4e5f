/** Follows a queue's events, and resumes from a position. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const queue = await client.queue('followed', { history: '1h', keepResults: '1h' });
let onEvent;
const nextEvent = () => new Promise((resolve) => (onEvent = resolve));

const first = nextEvent();
const listener = await queue.listen((event) => onEvent(event));
queue.work((job) => job.progress(50).then(() => 'done'));
await queue.result(await queue.send('job'));
const { progress, position } = await first;
assert.equal(progress, 50);
await listener.stop();

const second = nextEvent();
await queue.listen((event) => onEvent(event), { from: position });
assert.equal((await second).result, 'done');
await client.close();
console.log('finished');
