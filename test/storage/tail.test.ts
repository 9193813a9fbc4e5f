/** The in-memory tail of a log. */
import { expect, it } from 'vitest';
import { Tail } from '../../storage/log/read/tail.ts';

const batchTo = (end) => ({ position: { end, bytes: 10 }, bytes: Buffer.alloc(10) });

it('keeps a batch in memory when the write of the truncated batch that it replaced completes', () => {
  const tail = new Tail(0);
  const [truncated, replacement] = [batchTo(3), batchTo(3)];
  tail.push(truncated);
  tail.truncate(0);
  tail.push(replacement);

  tail.markWritten([truncated]);
  expect(tail.evictable).toBe(false);
  tail.markWritten([replacement]);
  expect(tail.evictable).toBe(true);
});
