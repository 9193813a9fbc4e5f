/** For the kinds whose entries are so small that filling the least state memory would take long. */
import { onTestFinished, vi } from 'vitest';
import { StateMemory } from '../../../src/cluster/memory/index.ts';
import type { StateKind } from '../../../src/cluster/memory/index.ts';

/** Applies to the nodes that start during this test. Their other kinds are unlimited. */
export function limitTo(kind: StateKind, bytes: number): void {
  const spy = vi.spyOn(StateMemory.prototype, 'limit').mockImplementation((each) => (each === kind ? bytes : Infinity));
  onTestFinished(() => spy.mockRestore());
}
