/**
 * The arrows between rooms and folders (`.dependency-cruiser.cjs`) hold in this tree, every file of it was looked
 * at, and in a tree of planted violations each rule finds its own.
 *
 * Both assertions around the rules matter: a parser that does not understand the sources finds no modules, and
 * then no violations either.
 */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { cruise, type ICruiseResult } from 'dependency-cruiser';
import extractOptions from 'dependency-cruiser/config-utl/extract-depcruise-options';
import { afterAll, describe, expect, it } from 'vitest';

const root = resolve(import.meta.dirname, '../..');
const rooms = ['raft', 'storage', 'src', 'chaos', 'test'] as const;

async function cruiseTree(baseDir: string, folders: readonly string[]): Promise<ICruiseResult> {
  const options = await extractOptions(join(root, '.dependency-cruiser.cjs'));
  const { output } = await cruise([...folders], { ...options, baseDir });
  if (typeof output === 'string') throw new Error(output);
  return output;
}

function sourcesBelow(folder: string): readonly string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.includes('node_modules'))
    .map((name) => join(folder, name));
}

/** File → content; each violates the rule named, and no file is there by chance. */
const plants: readonly (readonly [rule: string, path: string, code: string])[] = [
  ['raft-imports-only-itself', 'raft/bad-storage.ts', `import '../storage/index.ts';`],
  ['raft-imports-only-itself', 'raft/bad-type.ts', `import type { A } from '../storage/index.ts'; export type B = A;`],
  ['raft-imports-only-itself', 'raft/bad-core.ts', `import 'node:fs';`],
  ['storage-imports-only-raft', 'storage/bad-src.ts', `import '../src/partition/index.ts';`],
  ['product-imports-no-proof', 'src/partition/bad-chaos.ts', `import '../../chaos/x.ts';`],
  ['through-the-face-of-raft', 'storage/bad-raft.ts', `import '../raft/inner.ts';`],
  ['through-the-face-of-storage', 'src/partition/bad-storage.ts', `import '../../storage/inner.ts';`],
  ['through-the-face-of-storage-batch', 'storage/bad-batch.ts', `import './batch/inner.ts';`],
  ['through-the-face-of-a-folder', 'src/partition/bad-folder.ts', `import '../config/inner.ts';`],
  ['through-the-face-of-a-folder', 'src/bad-top.ts', `export type { A } from './config/inner.ts';`],
  ['real-ports-only-at-the-edge', 'src/partition/bad-port.ts', `import '../platform/runtime/index.ts';`],
  ['real-ports-only-at-the-edge', 'src/partition/bad-disk.ts', `import '../../storage/node-disk.ts';`],
  ['nobody-imports-the-cli', 'src/partition/bad-cli.ts', `import '../cli/index.ts';`],
  ['config-imports-only-lower-layers', 'src/config/bad-up.ts', `import '../partition/index.ts';`],
  ['kafka-wire-imports-only-lower-layers', 'src/kafka-wire/bad-up.ts', `import '../config/index.ts';`],
  ['log-imports-no-broker-code', 'src/log/bad-wire.ts', `import '../kafka-wire/bad-up.ts';`],
  ['every-folder-has-a-layer', 'src/unlisted/index.ts', `import '../config/index.ts';`],
  ['queue-engine-imports-only-lower-layers', 'src/queue/engine/bad-up.ts', `import '../service/index.ts';`],
  ['through-the-face-of-a-folder', 'src/queue/routing/bad-inner.ts', `import '../service/inner.ts';`],
  ['every-folder-has-a-layer', 'src/queue/unlisted/index.ts', `import '../service/index.ts';`],
  ['protocols-are-independent', 'src/protocols/http/bad-kafka.ts', `import '../kafka/index.ts';`],
  ['through-the-face-of-a-folder', 'src/platform/runtime/bad-inner.ts', `import '../ports/inner.ts';`],
  ['no-circles', 'src/partition/circle-a.ts', `import type { B } from './circle-b.ts'; export type A = B;`],
  ['imports-resolve', 'src/partition/bad-path.ts', `import './nowhere.ts';`],
  ['product-needs-no-development-package', 'src/partition/bad-package.ts', `import 'kafkajs';`],
];

const soil: readonly (readonly [path: string, code: string])[] = [
  ['raft/index.ts', `export type { A } from './inner.ts';`],
  ['raft/inner.ts', `export type A = 1;`],
  ['storage/index.ts', `import type { A } from '../raft/index.ts'; export type { A };`],
  ['storage/inner.ts', `import './batch/index.ts'; export type A = 1;`],
  ['storage/node-disk.ts', `import 'node:fs';`],
  ['storage/batch/index.ts', `import './inner.ts';`],
  ['storage/batch/inner.ts', `export type A = 1;`],
  ['src/partition/index.ts', `import '../config/index.ts'; import '../../storage/batch/index.ts';`],
  ['src/partition/circle-b.ts', `import type { A } from './circle-a.ts'; export type B = A;`],
  ['src/config/index.ts', `export type { A } from './inner.ts';`],
  ['src/config/inner.ts', `export type A = 1;`],
  ['src/platform/runtime/index.ts', `import '../../../storage/node-disk.ts';`],
  ['src/cli/index.ts', `import '../platform/runtime/index.ts';`],
  ['src/node/real-ports.ts', `import '../platform/runtime/index.ts';`],
  ['src/platform/ports/index.ts', `export const x = 1;`],
  ['src/platform/ports/inner.ts', `export const x = 1;`],
  ['src/protocols/kafka/index.ts', `export const x = 1;`],
  ['src/queue/service/index.ts', `export const x = 1;`],
  ['src/queue/service/inner.ts', `export const x = 1;`],
  ['chaos/x.ts', `import '../src/config/inner.ts';`],
  ['chaos/before-the-build.ts', `await import('../dist/bin/flotilla.js');`],
  ['package.json', `{ "dependencies": {}, "devDependencies": { "kafkajs": "1.0.0" } }`],
  ['tsconfig.json', `{ "compilerOptions": { "module": "NodeNext" } }`],
  ['node_modules/kafkajs/package.json', `{ "name": "kafkajs", "version": "1.0.0", "main": "index.js" }`],
  ['node_modules/kafkajs/index.js', ``],
];

const scratch = mkdtempSync(join(tmpdir(), 'flotilla-arrows-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

describe('arrows', () => {
  it('hold in every source file of the tree', async () => {
    const { modules, summary } = await cruiseTree(root, rooms);
    const violations = summary.violations.map(({ rule, from, to }) => `${rule.name}: ${from} → ${to}`);
    expect(violations).toEqual([]);
    const cruised = new Set(modules.map((module) => module.source));
    const sources = rooms.flatMap(sourcesBelow);
    expect(sources.length).toBeGreaterThan(0);
    expect(sources.filter((file) => !cruised.has(file))).toEqual([]);
    expect(summary.totalDependenciesCruised ?? 0).toBeGreaterThan(sources.length);
  });

  it('are seen to be broken where they are, and nowhere else', async () => {
    for (const [path, code] of [...soil, ...plants.map(([, path, code]) => [path, code] as const)]) {
      mkdirSync(dirname(join(scratch, path)), { recursive: true });
      writeFileSync(join(scratch, path), `${code}\n`);
    }
    const { summary } = await cruiseTree(scratch, ['raft', 'storage', 'src', 'chaos']);
    const seen = new Set(summary.violations.map(({ rule, from }) => `${rule.name} ${from}`));
    expect(plants.map(([rule, path]) => `${rule} ${path}`).filter((each) => !seen.has(each))).toEqual([]);
    const planted = new Set(plants.map(([, path]) => path));
    expect(summary.violations.filter(({ from }) => !planted.has(from))).toEqual([]);
  });
});
