/** Which cluster a command talks to. */
import { expect, it } from 'vitest';
import { openContext } from '../../src/cli/open-context.ts';

it('refuses an empty --bootstrap, as an unset shell variable gives, instead of using the default', async () => {
  await expect(openContext({ bootstrap: '', output: 'table', timeout: 1000 })).rejects.toMatchObject({ exitCode: 64 });
});
