/** How the memory budget is found and divided. */
import { expect, it } from 'vitest';
import { memoryBudget } from '../../src/config/index.ts';

const MIB = 1 << 20;
const host = (mib) => ({ memoryLimitBytes: () => mib * MIB });
const config = (key, value, place = '--config') => ({ settings: [{ key, value: String(value), place }] });
const defaults = config('tail.max.bytes', 64 * MIB, 'default');

it('uses the documented defaults when memory is ample or unknown', () => {
  const ample = { requests: 128 * MIB, responses: 256 * MIB, tail: 64 * MIB, writeBacklog: 256 * MIB };
  expect(memoryBudget(defaults, host(65_536))).toMatchObject(ample);
  expect(memoryBudget(defaults, {})).toMatchObject(ample);
});

it('gives the buffers 11/16 of a container limit, or of the configured budget', () => {
  const { total, ...shares } = memoryBudget(defaults, host(512));
  expect(Object.values(shares).reduce((sum, share) => sum + share)).toBe(352 * MIB);
  expect(memoryBudget(config('memory.budget.bytes', total), host(65_536))).toEqual({ total, ...shares });
});

it.each([0, 64 * MIB, 1024 * MIB])('keeps tail.max.bytes=%i whatever the budget', (bytes) => {
  expect(memoryBudget(config('tail.max.bytes', bytes), host(256)).tail).toBe(bytes);
});
