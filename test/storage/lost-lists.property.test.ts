/** Every replica has lost its list, and one batch is destroyed on all of them, so no hash can prove the others. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/disk-damage.ts';
import { keyed } from './keyed-batches.ts';
import { healAll, hex, ListedCopy } from './repair-rig.ts';

const BATCHES = Array.from({ length: 12 }, (_, at) => keyed(2 * at, `a${at}=${'v'.repeat(at)}`, `b${at}=1`));
const index = fc.nat(BATCHES.length - 1);
const flips = fc.array(fc.record({ replica: fc.nat(1), index, byte: fc.nat(70), bit: fc.nat(7) }), { minLength: 3 });

it('rotted headers cost no batch that a replica has intact, and move none to another offset', () =>
  fc.assert(
    fc.asyncProperty(index, flips, fc.boolean(), async (destroyed, drawn, compact) => {
      const copies = await ListedCopy.many(3, BATCHES, { segmentBytesMax: 1e6, compact });
      for (const [replica, copy] of copies.entries())
        await copy.restart(() => {
          const places = BATCHES.map((batch) => copy.find(batch));
          for (const path of copy.disk.paths()) if (path.endsWith('.batches')) removeAtRest(copy.disk, path);
          // Each batch is spared on one replica.
          for (const flip of drawn.filter((each) => (each.index + each.replica) % 3 === replica))
            copy.disk.flipBit(places[0].path, (places[flip.index].at + flip.byte) * 8 + flip.bit);
          overwriteAtRest(copy.disk, places[0].path, places[destroyed].at, Buffer.alloc(40));
        });
      await healAll(copies);
      const { base, end } = BATCHES[destroyed].position;
      for (const copy of copies) {
        expect(copy.holes).toEqual([[base, end]]);
        expect(await copy.contents(end)).toEqual(hex(BATCHES.slice(destroyed + 1)));
        expect(BATCHES.slice(0, destroyed).filter((batch) => copy.find(batch) === undefined)).toEqual([]);
      }
    }),
    { numRuns: 25 },
  ));
