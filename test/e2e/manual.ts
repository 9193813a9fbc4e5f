/** Reads a procedure from the manual and runs its commands in a shell, so that a test executes what an operator would type. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

const ROOT = join(import.meta.dirname, '../..');

/** The `sh` blocks between a heading of a page in docs/ and the next heading. */
export function manualBlocks(page: string, heading: string): string[] {
  const text = readFileSync(join(ROOT, 'docs', page), 'utf8');
  const blocks: string[] = [];
  let current = '';
  for (const [, title, language, body = ''] of text.matchAll(/^#+ ([^\n]+)$|^ *```([^\n]*)\n(.*?)^ *```$/gms)) {
    current = title ?? current;
    if (current === heading && language === 'sh') blocks.push(body);
  }
  if (blocks.length === 0) throw new Error(`docs/${page} has no sh block under "${heading}"`);
  return blocks;
}

export interface Shell {
  readonly directory: string;
  /** The manual's example addresses and paths, and what stands for each in the test. Nothing else is changed. */
  readonly replace?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Resolves with the standard output. Rejects at the first command that fails. `flotilla` is the built program. */
export async function runBlock(
  block: string | undefined,
  { directory, replace = {}, environment }: Shell,
): Promise<string> {
  if (block === undefined) throw new Error('the manual has fewer blocks than the test runs');
  const script = Object.entries(replace).reduce((text, [example, real]) => text.replaceAll(example, real), block);
  const program = { MANUAL_NODE: process.execPath, MANUAL_PROGRAM: join(ROOT, 'dist/bin/flotilla.js') };
  const env = { PATH: process.env['PATH'], HOME: directory, ...program, ...environment };
  const args = ['-euc', `flotilla() { "$MANUAL_NODE" "$MANUAL_PROGRAM" "$@"; }\n${script}`];
  return (await promisify(execFile)('sh', args, { cwd: directory, env })).stdout;
}
