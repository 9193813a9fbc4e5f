/**
 * Real processes that start with a damaged metadata log. `test/cluster/metadata-log/metadata-repair.slow.test.ts` has
 * the kinds of damage.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { manualCluster } from '../../chaos/live/manual-cluster.ts';
import { runCommand } from './command.ts';
import { CURRENT_BUILD, programOf } from './compatibility/builds.ts';
import { until } from './deadline.ts';

const program = programOf(CURRENT_BUILD);

async function cli(...args) {
  const { code, stdout, stderr } = await runCommand(args, { milliseconds: 60_000 });
  expect(code, stderr).toBe(0);
  return stdout;
}

async function openCluster(slots) {
  const cluster = await manualCluster({ slots });
  onTestFinished(() => cluster.stop());
  return cluster;
}

it('a node that has joined waits for its peer with an open admin port, and is repaired over TLS', async () => {
  const cluster = await openCluster(2);
  const certs = join(cluster.dataDir, 'certs');
  await cli('cert', 'node', 'node1', 'node2', '--dir', certs);
  const start = (id) =>
    cluster.start(id, {
      program,
      settings: {
        ...(id === 1 ? { voters: cluster.voters([1]) } : { join: cluster.address(1, 'peer') }),
        'ssl.certificate.location': join(certs, 'nodes', `node${id}`, 'node.pem'),
        'ssl.ca.location': join(certs, 'ca.crt'),
        'peer.tls': 'require',
      },
    });
  await Promise.all([1, 2].map((id) => start(id).ready()));
  await cli('topic', 'create', 'orders', '-b', cluster.address(2));
  await cluster.stopNodes();
  rmSync(join(cluster.dataDirOf(2), 'logs/@metadata'), { recursive: true });
  const waiting = start(2);
  await until('it waits', 60_000, () => waiting.log.includes('waiting for an intact copy'));
  const get = async (path) => (await fetch(`http://${cluster.address(2, 'admin')}/${path}`)).status;
  expect(await Promise.all(['healthz', 'metrics', 'readyz'].map(get))).toEqual([200, 200, 503]);
  expect(await waiting.stop()).toBe(0);
  await Promise.all([2, 1].map((id) => start(id).ready()));
  await cli('partition', 'verify', '-b', cluster.address(2));
  expect(await cli('topic', 'list', '-b', cluster.address(2))).toContain('orders');
});

it('a single node exits and names the command that gets its topics back', async () => {
  const cluster = await openCluster(1);
  const start = (settings) => cluster.start(1, { program, settings: { voters: cluster.voters([1]), ...settings } });
  await start().ready();
  await cli('topic', 'create', 'orders', '-b', cluster.address(1));
  await cluster.stopNodes();
  const path = join(cluster.dataDirOf(1), 'logs/@metadata', `${'0'.repeat(20)}.log`);
  writeFileSync(path, readFileSync(path).fill(0xff, 30, 40));
  const damaged = start();
  expect(await damaged.exited).toBe(65);
  expect(damaged.log).toContain('flotilla cluster salvage');
  await cli('cluster', 'salvage', '--data-dir', cluster.dataDirOf(1), '--node', '1', '--new-quorum');
  await start({ 'data.dir': `${cluster.dataDirOf(1)}.salvaged` }).ready();
  expect(await cli('topic', 'list', '-b', cluster.address(1))).toContain('orders');
});
