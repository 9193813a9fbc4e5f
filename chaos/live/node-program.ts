/** Which program a node of a live cluster runs: the shipped bundle, or the same node with its disk under the harness's hand. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

export interface NodePrograms {
  readonly shipped: string;
  readonly power: string;
}

/** The directory of the package that this file belongs to. */
export function packageRoot(): string {
  for (let at = import.meta.dirname; ; at = dirname(at)) {
    if (existsSync(join(at, 'package.json')) && existsSync(join(at, 'dist'))) return at;
    if (at === dirname(at)) throw new Error('no dist directory found: run `npm run build` first');
  }
}

export function flotillaProgram(): string {
  return join(packageRoot(), 'dist', 'bin', 'flotilla.js');
}

/** Node settings, as in a configuration file: `{ flush: 'os' }`. */
export type NodeSettings = Readonly<Record<string, string | number | boolean>>;

const PNP_OPTION =
  /--(?:require|import|(?:experimental-)?loader)[ =](?:"[^"]*\.pnp\.[\w.]+"|[^\s"]*\.pnp\.[\w.]+(?!\S))/g;

/**
 * The environment for a cluster's processes. The test's NODE_OPTIONS are not for them: a debugger that waits in every process would
 * keep the nodes from starting. Only Yarn's Plug'n'Play hooks stay, without which Node finds no package.
 */
export function clusterEnvironment(env: Readonly<NodeJS.ProcessEnv>): NodeJS.ProcessEnv {
  return { ...env, NODE_OPTIONS: env['NODE_OPTIONS']?.match(PNP_OPTION)?.join(' ') };
}

/** How much of a process's output is kept. */
export const LOG_LENGTH_MAX = 1 << 20;

export function settingFlags(settings: NodeSettings): string[] {
  return Object.entries(settings).flatMap(([key, value]) => ['-X', `${key}=${value}`]);
}

/** Both are of the build, also where the harness runs from its sources. Throws when the package is not built. */
export function nodePrograms(): NodePrograms {
  const root = packageRoot();
  const programs = { shipped: join(root, 'dist/bin/node.js'), power: join(root, 'dist/bin/power-node.js') };
  const missing = Object.values(programs).find((program) => !existsSync(program));
  if (missing !== undefined) throw new Error(`${missing} is missing: run \`npm run build\` first`);
  return programs;
}
