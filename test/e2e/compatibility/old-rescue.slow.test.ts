/** A cluster below the floor that has lost its majority is rescued by this build, raises itself, and finishes the rescue. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { copyingOpener } from '../../../src/cli/commands/store-copies.ts';
import { rescueCluster } from '../../../src/node/index.ts';
import { realPorts } from '../../../src/node/real-ports.ts';
import { FLOOR_LEVEL } from '../../../src/platform/feature-level/index.ts';
import { CURRENT_BUILD } from './builds.ts';
import { withMixedCluster } from './mixed-cluster.ts';
import { verifySample } from './sample-data.ts';

const folder = join(import.meta.dirname, '../../fixtures/data-directories');
const SETTINGS = { 'broker.session.timeout.ms': 6000 };

/** The fixtures name the ports of the machine that wrote them, which any process may have here. */
const noNetwork = {
  connect(_host, _port, _onConnected, onFailed) {
    queueMicrotask(onFailed);
    return { cancel: () => undefined };
  },
};

async function rescueFirstNode(archive: string, directory: string): Promise<void> {
  const ports = { ...realPorts({ level: 'error', format: 'human' }).ports, network: noNetwork };
  const source = { ports, directory, node: 1, storeReader: copyingOpener(ports.keyValues) };
  expect(await rescueCluster([source], { apply: true })).toMatchObject({
    applied: true,
    plan: {
      featureLevel: Number(archive.split('-')[1]),
      metadata: { isForced: true },
      lostNodes: expect.arrayContaining([2, 3]),
    },
  });
}

it.each(readdirSync(folder).filter((name) => name.includes('-queues-killed')))(
  'a plan is made for %s, and applied',
  async (archive) => {
    const root = mkdtempSync(join(tmpdir(), 'flotilla-rescue-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    execFileSync('tar', ['-xzf', join(folder, archive), '-C', root]);
    await rescueFirstNode(archive, join(root, 'node-1'));
  },
);

it.each([
  ['format-1-killed', 'intact'],
  ['format-2-clean', 'damaged'],
])('the last node of %s is rescued with all its data when it is %s', (archive, state) =>
  withMixedCluster(async (cluster) => {
    execFileSync('tar', ['-xzf', join(folder, `${archive}.tar.gz`), '-C', cluster.nodes.dataDir]);
    for (const id of [2, 3]) rmSync(cluster.nodes.dataDirOf(id), { recursive: true });
    const directory = cluster.nodes.dataDirOf(1);
    if (state === 'damaged') rmSync(join(directory, 'meta'), { recursive: true });
    await rescueFirstNode(archive, directory);

    await cluster.start(1, CURRENT_BUILD, SETTINGS).ready();
    expect(await cluster.status()).toMatchObject({ featureLevel: FLOOR_LEVEL });
    for (const id of [2, 3]) cluster.start(id, CURRENT_BUILD, SETTINGS);
    await cluster.healthy();
    const cli = cluster.succeeding(CURRENT_BUILD);
    // The cluster is healthy before the controller has recorded the end of the rescue.
    await expect.poll(() => cli('explain cluster'), { timeout: 60_000 }).toContain('The last rescue has finished');
    // kafkajs fails a transaction whose coordinator moves before the commit.
    await cli('config set cluster auto.leader.rebalance.enable=false');
    await verifySample(cluster.brokers);
  }),
);
