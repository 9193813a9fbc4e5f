/** The main path of a tiered partition: upload, read-back, trim, and the log start. */
import { expect, it } from 'vitest';
import { chunkKey } from '../../src/tier/format/index.ts';
import { TRIMMED, withTier } from '../rigs/tier-rig.ts';

it('uploads a topic in chained ranges, and trims every disk after a follower has read them back', () =>
  withTier({}, async (rig) => {
    await rig.topic(TRIMMED);
    const readers = new Map<string, string>();
    rig.store.fault = ({ operation, key, machine }) => {
      if (operation === 'get') readers.set(key, machine);
      return null;
    };
    await rig.produce(80);
    await rig.untilUploaded();
    expect(rig.leader().localStart).toBe(0);
    await rig.untilTrimmed();
    const { localStart, firstOffset } = rig.leader();
    expect([firstOffset, localStart > 70, localStart < 80]).toEqual([0, true, true]);
    const indexes = rig.indexes();
    expect(indexes.length).toBeGreaterThan(1);
    const links = rig.tier().ranges.map(({ end, indexDigest }) => ({ end, digest: indexDigest }));
    expect(indexes.map(({ previous }) => previous)).toEqual([null, ...links.slice(0, -1)]);
    const leader = rig.cluster.host(rig.leaderNode());
    for (const chunk of indexes.flatMap(({ chunks }) => chunks).filter(({ start }) => start < localStart))
      expect(readers.get(chunkKey(rig.tier(), chunk)) ?? leader).not.toBe(leader);
    expect(await rig.read()).toEqual(rig.expected(0, 80));
    expect(rig.problems()).toEqual([]);
  }));
