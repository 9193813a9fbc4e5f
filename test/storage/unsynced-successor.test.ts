/** Under `flush=os`, a crash and damage to the last checkpointed segment. */
import { describe, expect, it } from 'vitest';
import { removeAtRest } from '../../chaos/sim/index.ts';
import { Copy, healAll, hex, ListedCopy } from './repair-rig.ts';
import { makeBatch } from './store-rig.ts';

const BATCHES = Array.from({ length: 8 }, (_, base) => makeBatch(base, 1));
const truncate = (disk, path) => disk.truncateAtRest(path, 250);

describe.each([
  ['listed and truncated', ListedCopy, truncate],
  ['listed and missing', ListedCopy, removeAtRest],
  ['unlisted and truncated', Copy, truncate],
  ['unlisted and missing', Copy, removeAtRest],
])('a segment that is %s', (_, Rig, damage) => {
  async function crashed(checkpointed) {
    const copies = await Rig.many(2, BATCHES.slice(0, checkpointed), { flush: 'os', segmentBytesMax: 500 });
    const [copy] = copies;
    await copy.run(copy.store.checkpoint());
    for (const each of copies) await each.persist(each.log, { append: BATCHES.slice(checkpointed) });
    copy.kill();
    damage(copy.disk, copy.segments.toSorted()[0]);
    await copy.start();
    return copies;
  }

  it('is a hole if the next file begins at its end', async () => {
    const copies = await crashed(5);
    expect([copies[0].log.failure, copies[0].log.logEnd]).toEqual([null, 8]);
    await healAll(copies);
    expect(await copies[0].contents()).toEqual(hex(BATCHES));
  });

  it('fails the log if it has grown since', async () => {
    const [copy] = await crashed(4);
    expect(copy.log.failure).toMatchObject({ kind: 'damaged' });
  });
});
