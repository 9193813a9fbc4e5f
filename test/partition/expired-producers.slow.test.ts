/** Producers that a partition has forgotten stay forgotten when it rebuilds its producer state from the log. */
import { expect, it } from 'vitest';
import { Producer } from '../../src/client/index.ts';
import { Rig } from '../rigs/forwarding-rig.ts';
import { tell } from '../rigs/story.ts';

it.each([
  ['the log', {}],
  ['a saved state', { 'segment.bytes': '1048576' }],
])('expired producers do not return from %s, and live ones are kept', (_, configs) =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.wait(
      stage.admin.alterConfigs({ kind: 'broker', node: null }, [{ key: 'producer.id.expiration.ms', value: '3000' }]),
    );
    await new Rig(stage).topic('t', { configs });
    const partition = () => cluster.replica(1, 't', 0);
    const remembered = () =>
      partition()
        .producers.state.describe()
        .map(({ producerId }) => producerId);
    const newProducer = (name) => {
      const producer = new Producer(cluster.client(name));
      return (bytes = 1) => stage.wait(producer.send({ topic: 't', key: null, value: Buffer.alloc(bytes) }));
    };
    const [live, old] = [newProducer('live'), newProducer('old')];
    await live();
    for (let count = 0; count < 2; count += 1) await old(600_000);
    const [liveId, oldId] = remembered();
    await cluster.run(2000);
    await live();
    await cluster.run(2000);
    await live();
    expect([remembered(), typeof oldId]).toEqual([[liveId], 'number']);

    partition().producers.rebuild();
    await cluster.until(() => partition().producers.ready, 1000, 'the rebuild');
    expect(remembered()).toEqual([liveId]);
    await stage.wait(cluster.stop(1));
    cluster.startDead();
    await cluster.untilReady();
    await live();
    expect(remembered()).toEqual([liveId]);
  }),
);
