/**
 * What a rescue leaves: its note in a survivor's directory, the forced quorum, the plan in the metadata, lost directories, loss terms
 * and a lowered commit. Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { runCommand } from '../command.ts';
import { readAll, withAdmin, withProducer } from '../stock-client.ts';
import { programOf } from './builds.ts';
import { committedOffset } from './level-8-sample.ts';
import { NODES, TIMEOUT_MS } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';

export const RESCUE_FIXTURES = 'test/fixtures/rescues';
const TOPIC = 'rescued';
const SAVED = ['a', 'b', 'c'];

const send = (cluster: MixedCluster, values: readonly string[]): Promise<unknown> =>
  withProducer(cluster.brokers, true, (producer) =>
    producer.send({ topic: TOPIC, messages: values.map((value) => ({ value })) }),
  );

/** Leaves node 1 as the only survivor, rescued and stopped. A group has committed beyond the survivor's log end. */
export async function planRescue(cluster: MixedCluster, build: string): Promise<void> {
  await cluster.startAll(build);
  await cluster.succeeding(build)(`topic create ${TOPIC} -p 1`);
  await send(cluster, SAVED);
  const partitions = [{ partition: 0, offset: String(SAVED.length + 2) }];
  await withAdmin(cluster.brokers, (admin) => admin.setOffsets({ groupId: 'ahead', topic: TOPIC, partitions }));
  await cluster.healthy();
  assert.equal(await cluster.nodes.node(1).stop('SIGTERM'), 0);
  await send(cluster, ['lost', 'lost too']);
  await cluster.nodes.stopNodes('SIGKILL');
  for (const id of [2, 3]) rmSync(cluster.nodes.dataDirOf(id), { recursive: true });
  const args = ['cluster', 'rescue', cluster.nodes.dataDirOf(1), '--accept-loss'];
  const { code, stdout, stderr } = await runCommand(args, { program: programOf(build), milliseconds: TIMEOUT_MS });
  assert.equal(code, 0, stdout + stderr);
}

/** Starts the survivor, and an empty node in the place of each that has no directory. */
export async function finishRescue(cluster: MixedCluster, build: string): Promise<void> {
  for (const id of NODES) cluster.start(id, build);
  await cluster.healthy();
  assert.equal(await committedOffset(cluster, 'ahead', TOPIC), SAVED.length);
}

export async function verifyRescue(cluster: MixedCluster, build: string): Promise<void> {
  await finishRescue(cluster, build);
  await send(cluster, ['new']);
  const records = await readAll(cluster.brokers, TOPIC);
  assert.deepEqual(
    records.map(({ value }) => value),
    [...SAVED, 'new'],
  );
  assert.match(await cluster.succeeding(build)('explain cluster'), new RegExp(TOPIC));
}
