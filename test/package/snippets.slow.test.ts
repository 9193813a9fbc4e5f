/** Every JavaScript and TypeScript block of the README and the manual compiles under `--strict` against the built packages. */
import { expect, it } from 'vitest';
import { compileSnippets } from './manual.ts';
import { root, scratchFolder } from './user-project.ts';

const project = scratchFolder();

it('the snippets compile under --strict', async () => {
  const { count, errors } = await compileSnippets(root, project);
  expect(count).toBeGreaterThan(30);
  expect(errors).toBe('');
});
