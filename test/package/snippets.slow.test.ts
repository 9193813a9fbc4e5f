/** Every JavaScript and TypeScript block of the README and the manual compiles under `--strict` against the built packages. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CLIENT_PACKAGE, compile, root, scratchFolder } from './user-project.ts';

const BLOCK = /^( *)```(js|javascript|ts|typescript)\b.*\n([^]*?)^\1```$/gm;
const LIBRARIES = ['amqplib', 'fast-check', 'kafkajs', 'rocketmq-client-nodejs'];
const project = scratchFolder();

/** Readers paste JavaScript into TypeScript files too. Only a block with JSDoc types is checked as JavaScript. */
function writeBlocks(page: string): string[] {
  const text = readFileSync(join(root, page), 'utf8');
  return [...text.matchAll(BLOCK)].map(({ 3: code, index }) => {
    const line = text.slice(0, index).split('\n').length;
    const file = `${page.replaceAll(/[\\/]/g, '-')}-${line}.${/@(type|param) \{/.test(code) ? 'mjs' : 'mts'}`;
    // Errors then have the page's line numbers.
    writeFileSync(join(project, file), '\n'.repeat(line) + code);
    return file;
  });
}

it('the snippets compile under --strict', async () => {
  const link = (name: string, target: string): void =>
    symlinkSync(target, join(project, 'node_modules', name), 'junction');
  mkdirSync(join(project, 'node_modules'));
  link('flotilla', root);
  link('flotilla-client', CLIENT_PACKAGE);
  for (const name of LIBRARIES) link(name, join(root, 'node_modules', name));
  const manual = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).filter((path) =>
    path.endsWith('.md'),
  );
  const files = ['README.md', 'src/client/README.md', ...manual.map((path) => `docs/${path}`)].flatMap(writeBlocks);
  expect(files.length).toBeGreaterThan(30);
  expect(await compile(project, '--allowJs', '--checkJs', '--skipLibCheck', ...files)).toBe('');
});
