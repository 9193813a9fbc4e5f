/** The statistics of `bench --against`. */
import { expect, it } from 'vitest';
import { pairedRatio } from '../bench/against/paired-ratio.ts';

it('cancels drift that affects both builds', () => {
  const { low, high } = pairedRatio([1, 5, 2, 9].map((drift) => [0.7 * drift, drift]));
  expect(low).toBeCloseTo(0.7);
  expect(high).toBeCloseTo(0.7);
});

it("gives Student's interval of the logarithms", () => {
  const { ratio, high } = pairedRatio([1, -1, 1, -1, 1, -1].map((log) => [Math.exp(log), 1]));
  expect(ratio).toBeCloseTo(1);
  expect(Math.log(high)).toBeCloseTo(2.571 * Math.sqrt(6 / 5 / 6));
});
