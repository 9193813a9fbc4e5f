/** Subscribes to a fanout that a schedule feeds. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const ticks = await client.fanout('ticks');
const subscription = await ticks.subscribe('audit');
await ticks.schedule('tick', { every: '1s' }, 'now');
assert.equal((await ticks.schedules())[0].message.text(), 'now');
assert.equal((await subscription.receive({ wait: '1m' }))[0].schedule.name, 'tick');
assert(await ticks.unschedule('tick'));
await subscription.unsubscribe();
await client.close();
console.log('finished');
