/** What Kafka's flush settings keep of eight acknowledged records when the power fails. */
import { expect, it } from 'vitest';
import { Producer } from '../../src/client/index.ts';
import { startAgain } from './recovery/gap-rig.ts';
import { tell } from '../rigs/story.ts';

it.each([
  ['flush=os', {}, 600, 0],
  ['flush=os', { 'flush.messages': '1' }, 0, 8],
  ['flush=os', { 'flush.messages': '3' }, 0, 7],
  ['flush=os', { 'flush.ms': '0' }, 0, 8],
  ['flush=os', { 'flush.ms': '100' }, 150, 8],
  ['flush=os log.flush.interval.messages=1', {}, 0, 8],
  ['flush=os log.flush.interval.ms=100', {}, 150, 8],
  ['flush=interval', { 'flush.ms': '100' }, 150, 8],
  ['flush=interval', { 'flush.ms': '9000000000000' }, 600, 8],
  ['flush=always', { 'flush.messages': '1000', 'flush.ms': '60000' }, 0, 8],
])('%s with %j, %i ms later: %i', (settings, configs, pause, kept) =>
  tell({ nodes: 1, settings: settings.split(' ') }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1]], configs });
    const producer = new Producer(cluster.client('writer'), { acks: 'all', idempotent: false });
    for (let sent = 0; sent < 8; sent += 1)
      await cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from('record') }));
    await cluster.run(pause);
    cluster.powerLoss(1, 'lose-all');
    await startAgain(stage, 't');
    expect(cluster.replica(1, 't', 0).logEnd).toBe(kept);
  }),
);
