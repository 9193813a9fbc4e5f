/** A paused and a promoted mirror, each with a topic that starts above 0. Committed fixtures hold them, so their values must not change. */
import assert from 'node:assert/strict';
import { until } from '../deadline.ts';
import { TIMEOUT_MS, withMixedCluster } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';

type Cli = (line: string, input?: string) => Promise<string>;

const MIRRORS = ['paused', 'promoted'];

async function write(cluster: MixedCluster, cli: Cli, build: string): Promise<void> {
  await withMixedCluster(async (source) => {
    await source.startAll(build);
    const atSource = source.succeeding(build);
    for (const name of MIRRORS) {
      await atSource(`topic create mirror-${name} -p 1`);
      await atSource(`produce mirror-${name}`, 'deleted\nkept\n');
      await atSource(`topic trim mirror-${name} --before 1`);
      await cli(`mirror create ${name} --from ${source.brokers.join()} --topics mirror-${name}`);
      await until('lag 0', TIMEOUT_MS, async () => JSON.parse(await cli(`mirror status ${name} -o json`)).lag === 0);
    }
    await cli('mirror pause paused');
    await cli('mirror promote promoted');
  });
}

/** Contacts no source: its ports are long gone. */
async function verify(cluster: MixedCluster, cli: Cli): Promise<void> {
  assert.match(await cli('mirror list'), /^paused +paused\b.*\npromoted +promoted\b/m);
  await assert.rejects(cli('produce mirror-paused', 'refused\n'), /read-only/);
  await cli('produce mirror-promoted', 'own\n');
  assert.equal(await cli('consume mirror-paused --from beginning --until end'), 'kept\n');
  assert.equal(await cli('consume mirror-promoted --from beginning --until end'), 'kept\nown\n');
}

export const mirrors = { write, verify };
