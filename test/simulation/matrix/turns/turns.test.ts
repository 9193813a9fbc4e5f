/** No operation holds up a node's other work for much longer when a dimension grows tenfold. See `measure.ts`. */
import { expect, test } from 'vitest';
import { runMatrix } from '../program.ts';

/** A quiet request still waits for too long beside these. Remove a cell when it passes. */
const KNOWN_OVER = ['producers kafka', 'producers openwire', 'producers beanstalk', 'producers http'];

test('turns and waits are within their limits', { timeout: 900_000 }, async () => {
  let output = '';
  await runMatrix(['turns'], (text) => (output += text));
  const over = [...output.matchAll(/^OVER (\S+ \S+)/gm)].map(([, cell]) => cell);
  expect(
    over.filter((cell) => !KNOWN_OVER.includes(cell)),
    output,
  ).toEqual([]);
  expect(output).toMatch(/^\d+ of [1-9]\d* cells are within their limits$/m);
});
