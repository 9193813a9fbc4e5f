/** State of feature level 3 that only unusual sequences leave. Committed fixtures hold it, so its values must not change. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { RemotingClient } from '../../../chaos/wire/index.ts';
import { parseAddress } from '../../../src/client/address.ts';
import { NodeNetwork } from '../../../src/platform/runtime/index.ts';
import { REQUEST } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import { until } from '../deadline.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';
import { withClient } from './queue-sample.ts';

const limitsUrl = (cluster) => `http://${cluster.address(2, 'rabbitmq-management')}/api/user-limits/imported`;

const userLimit = {
  async write(cluster) {
    const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"value":77}' };
    const response = await fetch(`${limitsUrl(cluster)}/max-channels`, request);
    assert.ok(response.ok, await response.text());
  },
  verify: async (cluster) => assert.match(await (await fetch(limitsUrl(cluster))).text(), /"max-channels": ?77/),
};

/** A restore under a new name removes the mark of a forwarded batch. */
const unmarkedForward = {
  async write(cluster, cli) {
    await withClient(cluster, async (client) => {
      const [queue, letters] = [await client.queue('marked'), await client.queue('marked.dlq')];
      await queue.send('letter');
      await (await queue.receive({ wait: '30s' }))[0].reject();
      await until('the dead letter', TIMEOUT_MS, async () => (await letters.counts()).ready === 1);
    });
    const directory = mkdtempSync(join(tmpdir(), 'flotilla-sample-'));
    await cli(`backup create --to ${directory}`);
    await cli(`backup restore --from ${directory} --topics marked.dlq --as unmarked`);
    rmSync(directory, { recursive: true });
  },
  verify: async (cluster, cli) => assert.equal(await cli('queue receive unmarked --wait 30s'), 'letter\n'),
};

/** A message expired from the history just before the history was made longer. */
const expiryNote = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('lengthened', { history: '365d' });
      await queue.send('expired');
      await queue.purge();
      await sleep(1100);
      for (const history of ['1s', '365d']) await client.queue('lengthened', { history });
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => assert.deepEqual(await (await client.queue('lengthened')).history(), [])),
};

function remoting(cluster) {
  const { host, port } = parseAddress(cluster.address(1, 'rocketmq'));
  return RemotingClient.connect(new NodeNetwork(() => undefined), host, port);
}

/** A RocketMQ group's offset was reset, and no consumer has seen that yet. */
const resetMark = {
  async write(cluster, cli) {
    const client = await remoting(cluster);
    for (const body of ['a', 'b']) assert.equal((await client.send('rewound', body)).code, 0);
    await cli('config set topic rewound retention.ms=-1');
    await client.call(REQUEST.updateOffset, { consumerGroup: 'g', topic: 'rewound', queueId: 0, commitOffset: 2 });
    assert.equal((await client.call(REQUEST.resetOffsets, { group: 'g', topic: 'rewound', timestamp: 0 })).code, 0);
    client.destroy();
  },
  async verify(cluster) {
    const client = await remoting(cluster);
    const queue = { consumerGroup: 'g', topic: 'rewound', queueId: 0 };
    await client.call(REQUEST.updateOffset, { ...queue, commitOffset: 2 });
    assert.equal((await client.call(REQUEST.queryOffset, queue)).fields.offset, '0');
    client.destroy();
  },
};

export const RARE_STATE = [userLimit, unmarkedForward, resetMark, expiryNote];
