/** Snapshots of the metadata: written, received in chunks, the newest wins, none counts before it is whole and durable. */
import { describe, expect, it } from 'vitest';
import { byteCount, directoryId, nodeId, offset, term } from '../../raft/index.ts';
import type { SnapshotMeta } from '../../raft/index.ts';
import { crc32c } from '../../storage/index.ts';
import { StoreRig } from './store-rig.ts';

const voters = [{ node: nodeId(1), directory: directoryId('d') }];
const state = Buffer.from('state '.repeat(100));
const last = { end: offset(50), term: term(3) };
/** Of `state`, as it is sent. */
const sent: SnapshotMeta = { last, voters, bytes: byteCount(600), crc: crc32c(state) };

describe('a snapshot', () => {
  it('is the newest once it is written, also after a power loss, and older ones go', async () => {
    const rig = new StoreRig('write');
    const { metadataSnapshots: snapshots } = await rig.open();
    expect(snapshots.newest()).toBe(null);
    await rig.run(snapshots.write({ end: offset(10), term: term(1) }, voters, Buffer.from('old')));
    const meta = await rig.run(snapshots.write(last, voters, state));
    rig.powerLoss('lose-all');
    const again = (await rig.open()).metadataSnapshots;
    expect(again.newest()).toEqual(meta);
    expect(Buffer.from(await rig.run(again.read(meta, 6, 12))).toString()).toBe('state state ');
    expect((await rig.run(again.read(meta, 0, 10_000))).length).toBe(600);
  });

  it('may be larger than what is read whole otherwise', async () => {
    const rig = new StoreRig('large');
    const { metadataSnapshots: snapshots } = await rig.open();
    const meta = await rig.run(snapshots.write(last, voters, Buffer.alloc((64 << 20) + 1)));
    rig.kill();
    expect((await rig.open()).metadataSnapshots.newest()).toEqual(meta);
  });

  it('makes the directory not empty', async () => {
    const rig = new StoreRig('empty');
    const store = await rig.open();
    await rig.run(store.metadataSnapshots.write(last, voters, state));
    rig.kill();
    expect((await rig.open()).empty).toBe(false);
  });

  it('is received in chunks; a wrong position is answered with the right one', async () => {
    const rig = new StoreRig('receive');
    const { metadataSnapshots: snapshots } = await rig.open();
    expect(await rig.run(snapshots.receive(sent, 100, state.subarray(100, 200)))).toBe(0);
    expect(await rig.run(snapshots.receive(sent, 0, state.subarray(0, 250)))).toBe(250);
    expect(await rig.run(snapshots.receive(sent, 0, state.subarray(0, 250)))).toBe(250);
    expect(snapshots.newest()).toBe(null);
    expect(await rig.run(snapshots.receive(sent, 250, state.subarray(250)))).toBe(600);
    expect(snapshots.newest()).toEqual(sent);
    rig.powerLoss('lose-all');
    const again = (await rig.open()).metadataSnapshots;
    expect(Buffer.from(await rig.run(again.read(sent, 0, 600)))).toEqual(state);
  });

  it('that was changed on its way is not taken, and received anew', async () => {
    const rig = new StoreRig('changed');
    const { metadataSnapshots: snapshots } = await rig.open();
    const changed = Buffer.from(state);
    changed.writeUInt8(changed.readUInt8(99) ^ 4, 99);
    await rig.run(snapshots.receive(sent, 0, changed.subarray(0, 250)));
    await expect(rig.run(snapshots.receive(sent, 250, state.subarray(250)))).rejects.toThrow(
      'differs from the one sent',
    );
    expect(snapshots.newest()).toBe(null);
    expect(await rig.run(snapshots.receive(sent, 250, state.subarray(250)))).toBe(0);
    expect(await rig.run(snapshots.receive(sent, 0, state))).toBe(600);
    expect(snapshots.newest()).toEqual(sent);
  });

  it('begins anew after a restart in the middle', async () => {
    const rig = new StoreRig('anew');
    await rig.run((await rig.open()).metadataSnapshots.receive(sent, 0, state.subarray(0, 250)));
    rig.kill();
    const { metadataSnapshots: again } = await rig.open();
    expect(again.newest()).toBe(null);
    expect(await rig.run(again.receive(sent, 250, state.subarray(250)))).toBe(0);
  });

  it.each([
    { operation: 'datasync', path: '.part' },
    { operation: 'rename', path: '.part' },
    { operation: 'syncDirectory', path: '@metadata' },
  ] as const)('is received anew when $operation failed: what the disk has of it is not known', async (fault) => {
    for (let seed = 0; seed < 8; seed += 1) {
      const rig = new StoreRig(`sync ${seed}`);
      const { metadataSnapshots: snapshots } = await rig.open();
      await rig.run(snapshots.receive(sent, 0, state.subarray(0, 250)));
      rig.machine.disk.inject(fault);
      await expect(rig.run(snapshots.receive(sent, 250, state.subarray(250)))).rejects.toThrow(fault.path);
      let wanted = 250;
      while (wanted < 600) {
        const end = wanted < 250 ? 250 : 600;
        wanted = await rig.run(snapshots.receive(sent, wanted, state.subarray(wanted, end)));
      }
      rig.powerLoss('lose-all');
      const again = (await rig.open()).metadataSnapshots;
      expect(again.newest()).toEqual(sent);
    }
  });

  it('that cannot be written, or that another one takes the place of on its way, leaves no file behind', async () => {
    const rig = new StoreRig('unfinished');
    const { metadataSnapshots: snapshots } = await rig.open();
    const files = () => rig.machine.disk.paths().filter((path) => path.includes('@metadata'));
    await rig.run(snapshots.receive(sent, 0, state.subarray(0, 250)));
    const [part] = files();
    rig.machine.disk.inject({ operation: 'write', path: '.tmp', error: 'full' });
    const written = snapshots.write({ end: offset(10), term: term(1) }, voters, state);
    await expect(rig.run(written)).rejects.toThrow('full');
    expect(files()).toEqual([part]);
    const next = { ...sent, last: { end: offset(60), term: term(3) } };
    await rig.run(snapshots.receive(next, 0, state.subarray(0, 250)));
    expect(files()).toEqual([part?.replace('50', '60')]);
  });

  it('that is written when a newer one was received does not take its place', async () => {
    const rig = new StoreRig('older');
    const { metadataSnapshots: snapshots } = await rig.open();
    const received = snapshots.receive(sent, 0, state);
    const written = snapshots.write({ end: offset(10), term: term(1) }, voters, Buffer.from('old'));
    expect(await rig.run(received)).toBe(600);
    expect(await rig.run(written)).toEqual(sent);
    expect(snapshots.newest()).toEqual(sent);
  });

  it('at every crash while it is written is the old one or the new one, whole', async () => {
    for (let event = 1; event < 24; event += 1) {
      const rig = new StoreRig(`crash ${event}`);
      const { metadataSnapshots: snapshots } = await rig.open();
      const old = await rig.run(snapshots.write({ end: offset(10), term: term(1) }, voters, Buffer.from('old')));
      let left = event;
      let written: SnapshotMeta | null = null;
      rig.machine.disk.watch = () => {
        left -= 1;
        if (left === 0) rig.powerLoss();
      };
      void snapshots.write(last, voters, state).then((meta) => (written = meta));
      await rig.world.run(() => written !== null || !rig.machine.running);
      rig.machine.disk.watch = null;
      rig.powerLoss();
      const { metadataSnapshots: again } = await rig.open();
      const newest = again.newest();
      if (written !== null) expect(newest).toEqual(written);
      expect([old.last.end, last.end]).toContain(newest?.last.end);
      if (newest === null) throw new Error('no snapshot');
      const expected = newest.last.end === last.end ? state : Buffer.from('old');
      expect(Buffer.from(await rig.run(again.read(newest, 0, 10_000)))).toEqual(expected);
    }
  });

  it('whose name a killed process had not synced is durable once a start has shown it', async () => {
    const rig = new StoreRig('name');
    const { metadataSnapshots: snapshots } = await rig.open();
    rig.machine.disk.watch = (operation, phase) => {
      if (operation === 'rename' && phase === 'done') rig.kill();
    };
    void snapshots.write(last, voters, state);
    await rig.world.run(() => !rig.machine.running);
    rig.machine.disk.watch = null;
    const shown = (await rig.open()).metadataSnapshots.newest();
    expect(shown?.last).toEqual(last);
    rig.powerLoss('lose-all');
    expect((await rig.open()).metadataSnapshots.newest()).toEqual(shown);
  });

  it('that is damaged refuses the directory by its name', async () => {
    const rig = new StoreRig('damaged');
    await rig.run((await rig.open()).metadataSnapshots.write(last, voters, state));
    const path = rig.machine.disk.paths().find((name) => name.endsWith('.snapshot')) ?? '';
    rig.kill();
    rig.machine.disk.flipBit(path, 800);
    expect(await rig.tryOpen()).toMatchObject({ kind: 'damaged', path });
  });
});
