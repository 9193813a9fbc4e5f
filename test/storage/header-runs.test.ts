/** Which headers are trusted where no replica has a list. */
import { expect, it } from 'vitest';
import { BatchTable } from '../../storage/repair/batch-table.ts';
import { chooseHeaders } from '../../storage/repair/header-runs.ts';

const run = (records: number, ...bases: number[]) =>
  bases.map((base, at) => ({
    base,
    end: base + records,
    crc: 100 * records + base,
    bytes: 100,
    from: 100 * at,
    to: 100 * (at + 1),
    isIntact: true,
    isOriginal: true,
    isDistinctive: true,
  }));
const chosen = (...found: ReturnType<typeof run>[]) =>
  chooseHeaders(found, new BatchTable([]), { hasGaps: true, needsList: false }).chosen.map(({ base }) => base);

it("refuses all of another log's run, although only its end conflicts", () => {
  const [foreign, genuine, witness] = [run(1, 10, 11, 12), run(4, 12, 16), run(4, 16)];
  expect(chosen(foreign, genuine, witness)).toEqual([]);
  expect(chosen(genuine, foreign, witness)).toEqual([12, 16]);
  expect(chosen(foreign, genuine)).toEqual([]);
});

it('refuses an unconfirmed run in the compaction gap of a confirmed one', () => {
  expect(chosen(run(1, 8, 9), run(4, 0, 16), run(4, 16))).toEqual([]);
  expect(chosen(run(1, 8, 9), run(4, 16))).toEqual([8, 9]);
});

it.each([false, true])('one flipped bit in any offset costs no other batch (gaps: %s)', (hasGaps) => {
  const whole = run(2, 22, 24, 26, 28, 30, 32);
  for (const [at, victim] of whole.entries())
    for (let bit = 0; bit < 7; bit += 1) {
      const base = victim.base ^ (1 << bit);
      const found = whole.with(at, { ...victim, base, end: base + 2 }).map((each) => ({
        ...each,
        isAtEdge: (each.from === 0 && each.base === 22) || (each.to === 600 && each.end === 34),
      }));
      const inHole = chooseHeaders([found], new BatchTable([]), { hasGaps, needsList: false }).chosen.filter(
        (each) => each.base >= 22 && each.end <= 34,
      );
      expect(inHole, `${victim.base} as ${base}`).toMatchObject(whole.toSpliced(at, 1));
    }
});

it('keeps identical batches whose neighbours show that none is the other with a rotted offset', () => {
  const same = run(1, 11, 12, 13, 14).map((batch) => ({ ...batch, crc: 7 }));
  expect(chosen(same)).toEqual([11, 12, 13, 14]);
  const listed = new BatchTable([same[1]]);
  expect(chooseHeaders([same], listed, { hasGaps: true, needsList: false }).chosen).toMatchObject(same);
  const rotted = run(1, 2, 5, 9).with(1, { ...same[1], base: 5, end: 6 });
  expect(chosen(rotted, [{ ...same[1], base: 7, end: 8 }])).toEqual([2, 9]);
});

it('does not take a batch for the destroyed one whose offset it has got by rot', () => {
  const whole = run(2, 14, 16, 18);
  const rotted = whole.with(1, { ...whole[1], base: 0, end: 2 });
  const { chosen } = chooseHeaders([rotted, whole], new BatchTable([]), { hasGaps: false, needsList: false });
  expect(chosen.map(({ base }) => base)).toEqual([14, 18]);
});
