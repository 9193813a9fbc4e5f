/** What a command receives from the command line. */
import { expect, it, vi } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';

const closeConnections = vi.hoisted(() => vi.fn());
vi.mock('../../src/cli/commands/connection.ts', () => ({ closeConnections }));
vi.mock('../../src/cli/open-context.ts', () => ({ openContext: () => ({ access: { close() {} } }) }));

it.each([[[]], [['1-2-a', '2-3-b']]])('passes a list of arguments as single words: %j', async (ids) => {
  await buildProgram(() => undefined).parseAsync(['connection', 'close', ...ids, '-b', 'a:1'], { from: 'user' });
  expect(closeConnections.mock.lastCall[1]).toEqual(ids);
});
