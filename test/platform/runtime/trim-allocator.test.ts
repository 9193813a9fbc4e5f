/** `malloc_trim` is called through the platform package of ffi-rs, which a new version could rename or change unnoticed. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { LogSink } from '../../../src/platform/ports/index.ts';
import { trimAllocator } from '../../../src/platform/runtime/trim-allocator.ts';

it('fails only on a Linux without glibc, and then just logs it', async () => {
  const levels: string[] = [];
  const log: LogSink = { log: (level) => void levels.push(level), child: () => log };
  await trimAllocator(log);
  const isMusl = process.platform === 'linux' && readFileSync('/proc/self/maps', 'utf8').includes('ld-musl');
  expect(levels).toEqual(isMusl ? ['debug'] : []);
});
