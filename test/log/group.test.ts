/** The interface under the state machine and the admin calls: streamed snapshots and attributes. */
import { describe, expect, it } from 'vitest';
import type { StoredSnapshot } from '../../src/log/contract.ts';
import { bytes, rejection, SimNodes, text } from './harness.ts';

async function stateOf(snapshot: StoredSnapshot | null): Promise<string> {
  let state = '';
  for await (const chunk of snapshot?.chunks ?? []) state += text(chunk);
  return state;
}

describe('a group', () => {
  it('sends its snapshot and attributes to a follower behind the log start, which keeps them through a power loss', async () => {
    const nodes = new SimNodes('transfer');
    const groups = [await nodes.openGroup(1), await nodes.openGroup(2)] as const;
    await nodes.openGroup(3);
    const [one] = groups;
    await nodes.run(one.setAttribute('gone', 1));
    nodes.machine(3).kill();
    await nodes.run(Promise.all([one.setAttribute('gone', null), one.setAttribute('kept', { a: 1 })]));
    const end = (await nodes.run(one.propose([bytes('covered')]))) + 1;
    await nodes.run(one.propose([bytes('after')]));
    const parts = ['a'.repeat(3000), '', 'b'.repeat(10)];
    for (const group of groups) {
      await nodes.run(group.barrier());
      await nodes.run(group.writeSnapshot(end, parts.map(bytes)));
      await nodes.run(group.discardBefore(Number.MAX_SAFE_INTEGER));
    }
    for (let life = 0; life < 2; life += 1) {
      const three = await nodes.openGroup(3);
      await nodes.run(three.barrier());
      expect(await nodes.run(three.read(0))).toBeNull();
      const snapshot = await nodes.run(three.openSnapshot());
      expect([snapshot?.end, await nodes.run(stateOf(snapshot))]).toEqual([end, parts.join('')]);
      expect((await nodes.run(three.read(end)))?.flatMap(({ entries }) => entries.map(text))).toEqual(['after']);
      expect([...three.attributes]).toEqual([['kept', { a: 1 }]]);
      nodes.machine(3).powerLoss();
    }
  });

  it('reads a large snapshot that was replaced meanwhile, survives a failing source, and closes despite a stuck one', async () => {
    const nodes = new SimNodes('replace', 1);
    const group = await nodes.openGroup(1);
    const nextEnd = async (): Promise<number> => (await nodes.run(group.propose([bytes('entry')]))) + 1;
    const large = 'x'.repeat(2_500_000);
    await nodes.run(group.writeSnapshot(await nextEnd(), [bytes('old')]));
    const old = await nodes.run(group.openSnapshot());
    await nodes.run(group.writeSnapshot(await nextEnd(), [bytes(large)]));
    expect(await nodes.run(stateOf(old))).toBe('old');
    async function* source(then: () => Promise<never>): AsyncGenerator<Uint8Array> {
      yield bytes('part');
      await then();
    }
    const failing = source(() => Promise.reject(new Error('no state')));
    await expect(nodes.run(group.writeSnapshot(await nextEnd(), failing))).rejects.toThrow('no state');
    const stuck = rejection(
      group.writeSnapshot(
        await nextEnd(),
        source(() => new Promise(() => undefined)),
      ),
    );
    await nodes.world.runFor(100);
    await nodes.run(group.close());
    expect((await stuck).code).toBe('closed');
    const reopened = await nodes.openGroup(1);
    expect((await nodes.run(reopened.openSnapshot().then(stateOf))) === large).toBe(true);
  });
});
