/** What the submitter keeps of commands that wait for a leader. */
import { expect, it } from 'vitest';
import { Submitter } from '../../../src/log/machine/submitter.ts';
import { UserCalls } from '../../../src/log/machine/user-calls.ts';
import { FakeCluster } from './fake-group.ts';

it('frees an aborted command at once, because it no longer counts against maxPendingBytes', async () => {
  const settings = { timeoutMs: 1000, maxEntryBytes: 1000, maxPendingBytes: 1000, maxPendingCalls: 10 };
  const group = { leader: null, stopped: null, settings, host: { ports: { clock: new FakeCluster().clock } } };
  const pending = new UserCalls(group);
  const submitter = new Submitter(group, pending, null, 1000);
  const controller = new AbortController();
  for (const command of [1, 2, 3]) void submitter.submit(command);
  const large = submitter.submit('x'.repeat(900), { signal: controller.signal });
  const call = [...pending].at(-1);
  controller.abort();
  await expect(large).rejects.toMatchObject({ code: 'aborted' });
  expect(call.bytes).toHaveLength(0);
});
