/** The manual's commands restore a backup that was taken under a transactional load. The producers' own record is the reference. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { manualCluster } from '../../chaos/live/manual-cluster.ts';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';
import { manualBlocks, runBlock } from './manual.ts';
import { createTopic, kafkaOf, withAdmin } from './stock-client.ts';

const TIMEOUT_MS = 90_000;

async function startCluster() {
  const nodes = await manualCluster();
  onTestFinished(() => nodes.stop());
  nodes.start(1, {
    settings: {
      voters: nodes.voters([1]),
      'offsets.topic.num.partitions': 2,
      'transaction.state.log.num.partitions': 2,
    },
  });
  await until(
    'the node is ready',
    TIMEOUT_MS,
    async () => (await fetch(`http://${nodes.address(1, 'admin')}/readyz`)).ok,
  );
  return { nodes, address: nodes.address(1, 'kafka') };
}

/** kafkajs does not wait for a coordinator that is loading. */
const offsetsOf = (address: string, groupId: string) =>
  withAdmin([address], (admin) =>
    until('the coordinator answers', TIMEOUT_MS, () => admin.fetchOffsets({ groupId, topics: ['orders'] })),
  );

/** Each transaction writes its number to both partitions and as its group's offset. Every third aborts. */
async function transact(address: string, id: string, committed: number[], isOver: () => boolean): Promise<void> {
  const producer = kafkaOf([address]).producer({ transactionalId: id });
  await producer.connect();
  for (let number = 1; !isOver(); number += 1) {
    const transaction = await producer.transaction();
    for (const partition of [0, 1])
      await transaction.send({ topic: 'orders', messages: [{ partition, value: `${id} ${partition} ${number}` }] });
    await transaction.sendOffsets({
      consumerGroupId: id,
      topics: [{ topic: 'orders', partitions: [{ partition: 0, offset: `${number}` }] }],
    });
    await (number % 3 === 0 ? transaction.abort() : transaction.commit().then(() => committed.push(number)));
  }
  await producer.disconnect();
}

it('rebuilds a cluster, and another from the same backup after damage', { timeout: 240_000 }, async () => {
  const old = await startCluster();
  const directory = old.nodes.dataDir;
  const repository = join(directory, 'repository');
  await createTopic([old.address], 'orders', 2, 1);
  // It creates the offsets topic, which kafkajs does not wait for in a transaction.
  await offsetsOf(old.address, 'a');
  const committed: Record<string, number[]> = { a: [], b: [], c: [] };
  let isOver = false;
  const load = Promise.all(Object.keys(committed).map((id) => transact(old.address, id, committed[id], () => isOver)));
  await until('some commits', TIMEOUT_MS, () => Object.values(committed).every(({ length }) => length > 3));
  const promised = structuredClone(committed);
  // As the systemd unit finds its node.
  writeFileSync(
    join(directory, 'node.yaml'),
    `node.id: 1\ndata.dir: data\nhost: 127.0.0.1\nkafka.port: ${old.address.split(':')[1]}\n`,
  );
  const created = await runCommand(['backup', 'create', '--to', repository, '--node-config', 'node.yaml'], {
    directory,
    milliseconds: TIMEOUT_MS,
  });
  isOver = true;
  await load;
  expect(created).toMatchObject({ code: 0, stderr: '' });
  await old.nodes.stopNodes('SIGKILL');

  const follow = async (heading: string): Promise<void> => {
    const { address } = await startCluster();
    const shell = {
      directory,
      replace: { '/var/backups/flotilla': repository },
      environment: { FLOTILLA_BOOTSTRAP: address },
    };
    for (const block of manualBlocks('operate/restore.md', heading)) await runBlock(block, shell);
    const lines = (
      await runBlock('flotilla consume orders --from beginning --until end --isolation committed', shell)
    ).split('\n');
    for (const [id, numbers] of Object.entries(committed)) {
      const [first, second] = [0, 1].map((partition) =>
        lines.flatMap((line) => (line.startsWith(`${id} ${partition} `) ? Number(line.split(' ')[2]) : [])),
      );
      expect(first).toEqual(numbers.slice(0, Math.max(first.length, promised[id].length)));
      expect(second).toEqual(first);
      const [{ partitions }] = await offsetsOf(address, id);
      expect(partitions.find(({ partition }) => partition === 0).offset).toBe(`${first.at(-1)}`);
    }
  };
  await follow('Rebuild a cluster');
  rmSync(join(repository, 'repository.json'));
  rmSync(join(repository, 'backups', readdirSync(join(repository, 'backups'))[0]));
  await follow('Salvage a damaged backup');
});
