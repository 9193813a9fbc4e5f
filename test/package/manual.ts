/** Compiles and runs the examples of a manual, this tree's or a release's, against this build. */
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeBasePort } from '../e2e/free-ports.ts';
import { OPERATOR_PAGES } from './operator-pages.ts';
import { followPage } from './page-runner.ts';
import { CLIENT_PACKAGE, compile, root } from './user-project.ts';

const BLOCK = /^( *)```(js|javascript|ts|typescript)\b.*\n([^]*?)^\1```$/gm;
const CLIENTS = ['amqplib', 'kafkajs', 'rhea', 'rocketmq-client-nodejs'];
/** With all pages at once, two cores cannot answer stock clients within their default timeouts. RocketMQ's is 3 s. */
const PAGES_AT_ONCE = 5;

const pathsIn = (tree: string): string[] =>
  readdirSync(join(tree, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.md'))
    .map((path) => `docs/${path}`)
    .sort();

export const readPages = (tree: string, paths: readonly string[]): string[] =>
  paths.map((path) => readFileSync(join(tree, path), 'utf8'));

/** Lets projects below `folder` import the stock clients that the manual uses. */
export function linkClients(folder: string): void {
  mkdirSync(join(folder, 'node_modules'));
  for (const name of CLIENTS)
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name), 'junction');
}

/** Readers paste JavaScript into TypeScript files too. Only a block with JSDoc types is checked as JavaScript. */
function writeBlocks(tree: string, page: string, project: string): string[] {
  const text = readFileSync(join(tree, page), 'utf8');
  return [...text.matchAll(BLOCK)].map(({ 3: code, index }) => {
    const line = text.slice(0, index).split('\n').length;
    const file = `${page.replaceAll(/[\\/]/g, '-')}-${line}.${/@(type|param) \{/.test(code) ? 'mjs' : 'mts'}`;
    // Errors then have the page's line numbers.
    writeFileSync(join(project, file), '\n'.repeat(line) + code);
    return file;
  });
}

/** Compiles every JavaScript and TypeScript block under `--strict`, in the empty folder `project`. */
export async function compileSnippets(tree: string, project: string): Promise<{ count: number; errors: string }> {
  linkClients(project);
  const links = {
    flotilla: root,
    'flotilla-client': CLIENT_PACKAGE,
    'fast-check': join(root, 'node_modules/fast-check'),
    '@nestjs': join(root, 'node_modules/@nestjs'),
  };
  for (const [name, target] of Object.entries(links))
    symlinkSync(target, join(project, 'node_modules', name), 'junction');
  const pages = ['README.md', 'src/client/README.md', ...pathsIn(tree)];
  const files = pages.flatMap((page) => writeBlocks(tree, page, project));
  return {
    count: files.length,
    errors: await compile(project, '--allowJs', '--checkJs', '--skipLibCheck', '--experimentalDecorators', ...files),
  };
}

/** The pages with commands, apart from those about running a cluster. */
export function guidesIn(tree: string): string[] {
  const paths = [...pathsIn(tree), 'raft/README.md'].filter((path) => !OPERATOR_PAGES.includes(path));
  return readPages(tree, paths).filter((page) => page.includes('```console'));
}

export const startsCluster = (page: string): boolean => /^```console\n[^`]*flotilla up/m.test(page);

/** For guides that start a cluster. Returns the commands that ran and the files that were saved. */
export async function followInTurn(guides: readonly string[], folder: string): Promise<string[]> {
  const steps: string[] = [];
  for (const page of guides) {
    steps.push(...(await followPage(page, folder, await freeBasePort(3))));
    rmSync(join(folder, 'flotilla-data'), { recursive: true, force: true });
  }
  return steps;
}

/** For the other guides, which share one cluster. */
export async function followTogether(guides: readonly string[], folder: string): Promise<string[]> {
  if (guides.length === 0) return [];
  const basePort = await freeBasePort(3);
  const type = (command: string): Promise<unknown> =>
    followPage(`\`\`\`console\n$ ${command}\n\`\`\``, folder, basePort);
  await type('flotilla up --detach --temp --protocols all');
  // A generator ends for all of its readers when one of them throws.
  const waiting = (function* (): Generator<string> {
    yield* guides;
  })();
  const runs = Array.from({ length: PAGES_AT_ONCE }, async () => {
    const done: string[] = [];
    for (const page of waiting) done.push(...(await followPage(page, folder, basePort)));
    return done;
  });
  // A page that fails stops the cluster, so only the first failure tells the cause.
  const all = Promise.all(runs);
  await Promise.allSettled([all, ...runs]);
  const steps = await all;
  await type('flotilla down');
  return steps.flat();
}
