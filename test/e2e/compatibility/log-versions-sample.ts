/** The stored state that 0.4.0 added to embedded logs: versions and an upgrade in the log, clients' sessions and a diverged replica. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as current from '../../../src/log/index.ts';
import type { Machine } from '../../../src/log/index.ts';
import { freeBasePort } from '../free-ports.ts';

export const VERSIONS_SAMPLE = 'versions';

const machine: Machine<string[], string, number> = {
  minVersion: 1,
  version: 2,
  initial: () => [],
  migrate: (state) => [...(state as string[]), 'migrated'],
  apply: (state, command, { version }) => state.push(`${command}${version}`),
};
/** A snapshot would trim the entries. */
const unsaved = { ...machine, capture: () => assert.fail('no snapshot') };
const wrong = { ...machine, initial: () => ['wrong'] };

async function openNodes(root: string, { openLog }: typeof current) {
  const port = await freeBasePort(3);
  const voters = [1, 2, 3].map((id) => `${id}@127.0.0.1:${port + id - 1}`);
  const open = async (id: number) => {
    const options = { id, directory: join(root, VERSIONS_SAMPLE, `node-${id}`), voters, relocated: true };
    return {
      upgraded: await openLog({ ...options, name: 'upgraded', machine: id === 1 ? machine : unsaved }),
      deployed: await openLog({ ...options, name: 'deployed', machine: id === 3 ? wrong : machine }),
    };
  };
  const nodes = await Promise.all([open(1), open(2), open(3)]);
  const close = () => Promise.all(nodes.flatMap((node) => Object.values(node).map((log) => log.close())));
  return { nodes, servers: [`127.0.0.1:${port}`], close };
}

export async function writeVersionsSample(root: string, library = current): Promise<void> {
  const { nodes, servers, close } = await openNodes(root, library);
  const [{ upgraded, deployed }, , third] = nodes;
  for (const name of ['upgraded', 'deployed'] as const) {
    const client = await library.connectLog({ servers, name });
    await client.submit('a');
    if (name === 'upgraded') await upgraded.upgrade();
    else {
      await deployed.snapshot();
      while (third.deployed.machineStatus().health !== 'diverged') await sleep(10);
      await third.deployed.snapshot();
    }
    await client.submit('b');
    await client.close();
  }
  await Promise.all(nodes.map((node) => node.upgraded.query(() => null)));
  await close();
}

export async function verifyVersionsSample(root: string): Promise<void> {
  const { nodes, close } = await openNodes(root, current);
  try {
    for (const { upgraded } of nodes) assert.deepEqual(await upgraded.query(String), 'a1,migrated,b2');
    for (const { deployed } of nodes.slice(0, 2)) assert.deepEqual(await deployed.query(String), 'a1,b1');
    await assert.rejects(nodes[2].deployed.query(String), { code: 'refused' });
  } finally {
    await close();
  }
}
