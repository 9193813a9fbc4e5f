/** Damages chosen batches in a simulated cluster, and plays the operator who gives them up. */
import { expect } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import { present } from '../../../raft/index.ts';
import type { LossAccepted } from '../../../src/partition/index.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import { segments } from '../../rigs/damage.ts';

/** A batch in memory would be a good copy. */
export const UNCACHED = { nodes: 3, settings: ['tail.max.bytes=0'] };
export const ONE = {
  nodes: 1,
  settings: [...UNCACHED.settings, 'offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'],
};

interface Stored extends BatchHeader {
  readonly path: string;
  readonly position: number;
}

export function storedBatches(stage: Stage, node: number, topic: string): readonly Stored[] {
  const batches: Stored[] = [];
  for (const path of segments(stage, node, topic).filter((each) => !each.includes('@quarantine'))) {
    const bytes = present(stage.cluster.machine(node).disk.cachedBytes(path), path);
    for (let position = 0; position < bytes.length; position += batches.at(-1).size)
      batches.push({ ...readBatchHeader(bytes, position), path, position });
  }
  return batches;
}

/** Flips a bit in the batch with this offset. Doing it again undoes it. */
export function flip(stage: Stage, node: number, topic: string, offset: number): void {
  const batch = storedBatches(stage, node, topic).findLast(({ baseOffset }) => baseOffset <= offset);
  const { path, position, size } = present(batch, `the batch at ${offset}`);
  stage.cluster.machine(node).disk.flipBit(path, (position + size - 1) * 8);
}

/** Damages the running replicas. After a `restart`, their nodes remember nothing of the batches. */
export async function spoil(stage: Stage, topic: string, offsets: readonly number[], restart = false): Promise<void> {
  const { cluster } = stage;
  const nodes = present(cluster.record(topic, 0), topic).replicas.filter((node) => cluster.node(node) !== null);
  await cluster.run(1500);
  const logs = nodes.map((node) => cluster.replica(node, topic, 0).replica.log);
  const isOnlyOnDisk = (): boolean => logs.every(({ tailStart }) => offsets.every((offset) => offset < tailStart));
  if (!restart) await cluster.until(isOnlyOnDisk, 60_000, 'no copy is left in memory');
  for (const node of nodes) await cluster.wait(cluster.node(node).store.checkpoint());
  if (restart) for (const node of nodes) await cluster.wait(cluster.stop(node));
  for (const node of nodes) for (const offset of offsets) flip(stage, node, topic, offset);
  if (restart) await startAgain(stage, topic);
}

export async function startAgain({ cluster }: Stage, topic: string): Promise<void> {
  cluster.startDead();
  await cluster.untilReady();
  const leads = (): boolean => cluster.replica(cluster.leader(topic, 0) ?? 1, topic, 0)?.leading != null;
  await cluster.until(leads, 60_000, 'a leader');
}

export const leaderOf = ({ cluster }: Stage, topic: string) =>
  present(cluster.node(cluster.leader(topic, 0) ?? 1), 'the leader').node;

export async function accept(stage: Stage, topic: string): Promise<LossAccepted> {
  const outcome = await stage.wait(leaderOf(stage, topic).losses.accept(topic, 0));
  expect(outcome.error).toBeUndefined();
  return outcome.accepted;
}

export const inRanges = (ranges: LossAccepted['gaps'], offset: number): boolean =>
  ranges.some(({ firstOffset, endOffset }) => firstOffset <= offset && offset < endOffset);
