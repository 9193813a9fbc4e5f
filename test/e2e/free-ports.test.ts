/** Tests that start processes at the same time must never be given the same port. */
import { expect, it } from 'vitest';
import { freePorts, nodeRandom } from '../../src/platform/runtime/index.ts';
import { freeBasePort } from './free-ports.ts';

it('hands out no port twice, although nothing listens on it yet', async () => {
  const single = await Promise.all(Array.from({ length: 20 }, () => freePorts(30, '127.0.0.1', nodeRandom())));
  const bases = await Promise.all(Array.from({ length: 6 }, () => freeBasePort(5)));
  const clusters = bases.flatMap((base) => [0, 4, 100, 104, 250, 259, 300, 552, 556].map((step) => base + step));
  const ports = [...single.flat(), ...clusters];
  expect(new Set(ports).size).toBe(ports.length);
});
