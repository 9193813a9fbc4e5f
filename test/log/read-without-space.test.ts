/** ENOSPC from a read does not stop an embedded log. */
import { expect, it } from 'vitest';
import { bytes, contents, SimNodes } from './harness.ts';

const VALUES = Array.from({ length: 12 }, (_, index) => `${index}`.padEnd(1000, 'x'));

/** A node whose entries are only on its disk. */
async function written(): Promise<SimNodes> {
  const nodes = new SimNodes('read without space', 1);
  const log = await nodes.open(1);
  for (const value of VALUES) await nodes.run(log.append(bytes(value)));
  await nodes.run(log.close());
  return nodes;
}

const fill = (nodes: SimNodes): (() => void) =>
  nodes.machine(1).disk.inject({ operation: 'open', path: /\.(log|batches)$/, error: 'full', times: Infinity });

it("fails a caller's read, and keeps running", async () => {
  const nodes = await written();
  const log = await nodes.open(1);
  const mend = fill(nodes);
  expect(await nodes.failure(contents(log))).toMatchObject({ code: 'disk-full' });
  mend();
  await nodes.world.runFor(2000);
  await nodes.run(log.append(bytes('later')));
  expect(await nodes.run(contents(log))).toEqual([...VALUES, 'later']);
});

it('repeats the read of a state machine', async () => {
  const nodes = await written();
  const group = await nodes.openGroup(1, {}, 'log');
  const mend = fill(nodes);
  const read = Promise.allSettled([group.read(0, { waitsForSpace: true })]);
  await nodes.world.runFor(2500);
  expect(group.replica.log.failure).toMatchObject({ kind: 'full' });
  mend();
  expect(await nodes.run(read)).toMatchObject([{ status: 'fulfilled' }]);
  expect(group.stopped).toBeNull();
});
