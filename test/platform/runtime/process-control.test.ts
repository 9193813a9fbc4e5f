/** A process id that was reused is not taken for a running node. */
import { afterEach, expect, test, vi } from 'vitest';
import { isAlive, startedProcess, startVariables } from '../../../src/platform/runtime/process-control.ts';

afterEach(() => void vi.restoreAllMocks());

test('a process is recognised by its id and start time', () => {
  const started = startedProcess(process.pid, startVariables());
  expect(isAlive(started)).toBe(true);
  expect(isAlive({ ...started, began: '1' })).toBe(false);
});

test('on Windows, a process without its pipe counts only while it may be starting', () => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  const now = vi.spyOn(Date, 'now').mockReturnValue(1_000_000);
  const started = startedProcess(process.pid, startVariables());
  expect(isAlive(started)).toBe(true);
  now.mockReturnValue(1_010_000);
  expect(isAlive(started)).toBe(false);
});
