/**
 * Builds `dist/`: two bundles that start fast, and the library.
 *
 *   dist/bin/flotilla.js   the CLI, entry src/cli/main.ts      each runs one file, with V8's cache of it: three hundred
 *   dist/bin/node.js       one node, entry src/node/entry/index.ts    small modules cost 100 ms at every start, a bundle 25, this 4
 *   dist/bin/power-node.js, faults.js    the node and the fault controller of `up --chaos`; production loads neither
 *   dist/bin/http-api.js, console/       the HTTP API and the browser app; a node loads them on first use
 *   dist/lib/**            raft, storage, src and chaos as modules with declarations, for tests; and the
 *                          planted bugs of `flotilla chaos mutants`, compiled (scripts/compile-mutants.mjs)
 *   dist/lib/exports/      what users import (scripts/build-exports.mjs)
 *   dist/flotilla-client/  the client's own package (scripts/build-client.mjs)
 *
 *   node scripts/build.mjs                        everything, from clean
 *   node scripts/build.mjs --if-stale             only what is older than its sources
 *   node scripts/build.mjs --if-stale --bin       only the bundles
 *
 * The bundles contain the packages of inlined-packages.json. They load `dependencies` from node_modules at run time.
 */
import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { buildConsole } from './build-console.mjs';
import { buildExports } from './build-exports.mjs';
import { buildLazyPackages } from './build-lazy-packages.mjs';
import { licensesOf } from './build-licenses.mjs';
import { zstdFrom, zstdModule } from './build-zstd.mjs';
import { compileMutants } from './compile-mutants.mjs';

// esbuild and tsc are Go programs. Collecting garbage less often nearly halves their CPU time.
process.env.GOGC ??= '400';
process.env.GOMEMLIMIT ??= '1GiB';

const root = resolve(import.meta.dirname, '..');
const readJson = (file) => JSON.parse(readFileSync(join(root, file), 'utf8'));
const rooms = ['raft', 'storage', 'src', 'chaos'];
/** The chaos suite runs these. */
const examples = ['examples/key-value/machine.js', 'examples/key-value/machine.d.ts'];
const entries = {
  flotilla: 'src/cli/main.ts',
  node: 'src/node/entry/index.ts',
  'power-node': 'chaos/live/power-node.ts',
};

const common = {
  absWorkingDir: root,
  bundle: true,
  external: Object.keys(readJson('package.json').dependencies),
  // Less to read and parse: a third of a node's start. Names stay, so that stack traces can be read.
  minifyWhitespace: true,
  minifySyntax: true,
  platform: 'node',
  target: 'node20.19',
  format: 'cjs',
  // What is imported dynamically is loaded when it is reached.
  supported: { 'dynamic-import': false },
  // CommonJS has no `import.meta`; its URL is only handed to `createRequire`, which takes a path too.
  define: { 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname' },
  sourcemap: true,
  sourcesContent: false,
  legalComments: 'none',
  logLevel: 'warning',
};

/** What is loaded later, or not by all commands, lies in files of its own. */
const apart = {
  name: 'apart',
  setup(bundler) {
    bundler.onResolve({ filter: /\/http\/api\/index\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './http-api.js', external: true } : undefined,
    );
    bundler.onResolve({ filter: /\/mirror\/engine\/index\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './mirror.js', external: true } : undefined,
    );
    bundler.onResolve({ filter: /\/schema\/registry\/index\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './schema-registry.js', external: true } : undefined,
    );
    bundler.onResolve({ filter: /\/log\/tools\/index\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './embedded-log.js', external: true } : undefined,
    );
    // The registry, the HTTP API and the CLI share one copy of the parsers.
    bundler.onResolve({ filter: /\/formats\/index\.ts$/ }, ({ kind }) =>
      kind === 'entry-point' ? undefined : { path: './schema-formats.js', external: true },
    );
    const files = {
      'index.ts': './node.js',
      'tools.ts': './tools.js',
      'issue.ts': './issue.js',
      winston: './winston.js',
      yaml: './yaml.js',
      re2js: './re2js.js',
      jose: './jose.js',
      croner: './croner.js',
    };
    bundler.onResolve(
      { filter: /(\/node\/entry\/index\.ts|\/commands\/tools\.ts|\/issue\.ts|^winston|^yaml|^re2js|^jose|^croner)$/ },
      (found) => {
        const path = found.kind === 'dynamic-import' ? files[found.path.split('/').at(-1)] : undefined;
        return path === undefined ? undefined : { path, external: true };
      },
    );
  },
};

/** Each optional protocol is a bundle that only the nodes which serve it load. */
const PROTOCOL_IMPORT = /\/protocols\/(\w+(?:\/grpc)?)\/index\.ts$/;
const protocolBundle = (folder) => `protocol-${folder.replaceAll('/', '-')}`;
const protocolsApart = {
  name: 'protocols-apart',
  setup(bundler) {
    bundler.onResolve({ filter: PROTOCOL_IMPORT }, ({ kind, path }) =>
      kind === 'dynamic-import'
        ? { path: `./${protocolBundle(PROTOCOL_IMPORT.exec(path)[1])}.js`, external: true }
        : undefined,
    );
  },
};

/** Leaves out the source files that a bundle reaches only through re-exports which it does not use. */
const onlyUsedFiles = {
  name: 'only-used-files',
  setup(bundler) {
    bundler.onResolve({ filter: /^\..*\.ts$/ }, ({ path, resolveDir }) => ({
      path: resolve(resolveDir, path),
      sideEffects: false,
    }));
  },
};

function protocolEntries() {
  const table = readFileSync(join(root, 'src/node/protocol-servers.ts'), 'utf8');
  const names = [...table.matchAll(/import\('\.\.\/protocols\/([\w/]+)\/index/g)].map(([, name]) => name);
  return Object.fromEntries(names.map((name) => [protocolBundle(name), `src/protocols/${name}/index.ts`]));
}

async function buildBundles() {
  const missing = Object.values(entries).filter((entry) => !existsSync(join(root, entry)));
  if (missing.length > 0) throw new Error(`cannot bundle: ${missing.join(' and ')} missing`);
  const target = join(root, 'dist/bin');
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  const plugins = [apart, protocolsApart, await zstdFrom('./zstd.js')];
  const optional = { ...protocolEntries(), mirror: 'src/mirror/engine/index.ts' };
  await build({
    ...common,
    outdir: target,
    plugins: [...plugins, onlyUsedFiles],
    entryPoints: {
      ...optional,
      tools: 'src/cli/commands/tools.ts',
      issue: 'src/platform/runtime/issue.ts',
      'http-api': 'src/protocols/http/api/index.ts',
      'schema-registry': 'src/schema/registry/index.ts',
      'schema-formats': 'src/schema/formats/index.ts',
      faults: 'chaos/live/controller/index.ts',
    },
  });
  await build({
    ...common,
    outdir: target,
    entryPoints: { yaml: 'yaml' },
  });
  await build({
    ...common,
    stdin: { contents: await zstdModule() },
    outfile: join(target, 'zstd.js'),
    sourcemap: false,
  });
  await build({
    ...common,
    outdir: target,
    plugins: [...plugins, onlyUsedFiles],
    entryPoints: { 'embedded-log': 'src/log/tools/index.ts' },
    // It imports the user's machine, which may be an ES module.
    supported: {},
    sourcemap: false,
    lineLimit: 200,
  });
  buildLazyPackages(target);
  for (const [name, entry] of Object.entries(entries))
    await buildEntry(target, name, entry, [...plugins, onlyUsedFiles]);
  await buildConsole(join(target, 'console'));
  writeFileSync(join(target, 'licenses.txt'), licensesOf(root, readJson('scripts/inlined-packages.json')));
  writeFileSync(join(target, 'package.json'), '{"type":"commonjs"}\n');
}

/** The code, named by its hash, and the file that runs it with V8's cache. */
async function buildEntry(target, name, entry, plugins) {
  const { outputFiles } = await build({
    ...common,
    entryPoints: { [name]: entry },
    outdir: target,
    write: false,
    plugins,
  });
  const codeOf = (end) => outputFiles.find(({ path }) => path.endsWith(end)).text;
  const [hashbang, ...lines] = codeOf('.js').split('\n');
  if (!hashbang.startsWith('#!')) throw new Error(`${entry} must begin with #!/usr/bin/env node`);
  // An empty line in its place: the map counts lines.
  const code = `\n${lines.join('\n')}`;
  // It repeats the whole node, and only tests start it.
  const isCompressed = name === 'power-node';
  const file = `${name}-${createHash('sha256').update(code).digest('hex').slice(0, 12)}.js${isCompressed ? '.gz' : ''}`;
  const linked = code.replace(/\/\/# sourceMappingURL=.*/, `//# sourceMappingURL=${file}.map`);
  writeFileSync(join(target, file), isCompressed ? gzipSync(linked) : linked);
  writeFileSync(join(target, `${file}.map`), codeOf('.map'));
  const start = join(target, `${name}.js`);
  await build({
    ...common,
    stdin: {
      contents:
        `${hashbang}\nimport { runCached } from './src/platform/runtime/cached-code.ts';\n` +
        `runCached(__dirname + '/${file}', require);\n`,
      resolveDir: root,
    },
    outfile: start,
    sourcemap: false,
  });
  chmodSync(start, 0o755);
}

function run(script, args) {
  return new Promise((done, failed) => {
    const child = spawn(process.execPath, [join(root, script), ...args], { cwd: root, stdio: 'inherit' });
    child.on('error', failed);
    child.on('exit', (code) =>
      code === 0 ? done() : failed(new Error(`${script} ${args.join(' ')} failed (${code})`)),
    );
  });
}

/** Every file below `folder`, as paths from the root. */
function filesBelow(folder) {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).replaceAll('\\', '/'));
}

async function buildLibrary() {
  rmSync(join(root, 'dist/lib'), { recursive: true, force: true });
  // `npm run types` checks.
  await run('node_modules/typescript/bin/tsc', ['-p', 'tsconfig.build.json', '--noCheck']);
  // tsc reads generated code and the example through their .d.ts, and copies neither.
  const generated = filesBelow('src').filter((file) => file.includes('/generated/'));
  for (const file of [...generated, ...examples]) {
    mkdirSync(join(root, 'dist/lib', dirname(file)), { recursive: true });
    cpSync(join(root, file), join(root, 'dist/lib', file));
  }
  await buildExports(root, common, [onlyUsedFiles]);
  writeBuildId();
  compileMutants();
}

/** Which commit this is a build of, for who reports a failure of it; `+`: and more. */
function writeBuildId() {
  const git = (...args) =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  let commit = `v${readJson('package.json').version}`;
  try {
    const changes = git('status', '--porcelain', '--untracked-files=no').trim();
    commit = `${git('rev-parse', '--short=12', 'HEAD').trim()}${changes === '' ? '' : '+'}`;
  } catch {
    // Not in a repository: the version is what is known.
  }
  writeFileSync(join(root, 'dist/lib/build.json'), `${JSON.stringify({ commit })}\n`);
}

function isStale(product) {
  const stamp = join(root, 'dist', product, '.built');
  if (!existsSync(stamp)) return true;
  const built = statSync(stamp).mtimeMs;
  const scripts = filesBelow('scripts').filter((file) => /build|compile-mutants|inlined-packages/.test(file));
  const others = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json', ...scripts];
  const files = [...rooms.flatMap(filesBelow), ...examples];
  // A folder's time moves when a file in it is removed.
  const sources = new Set([...files, ...files.map(dirname), ...others]);
  return [...sources].some((path) => statSync(join(root, path)).mtimeMs > built);
}

const started = performance.now();
const ifStale = process.argv.includes('--if-stale');
const products = [
  { name: 'bin', make: buildBundles },
  { name: 'lib', make: buildLibrary },
].filter((product) => !process.argv.includes('--bin') || product.name === 'bin');
const wanted = products.filter((product) => !ifStale || isStale(product.name));
const startedAt = new Date();
const results = await Promise.allSettled(wanted.map((product) => product.make()));
for (const [index, result] of results.entries()) {
  const { name } = wanted[index];
  if (result.status === 'fulfilled') {
    const stamp = join(root, 'dist', name, '.built');
    writeFileSync(stamp, '');
    // What changed while the build ran is newer than the build.
    utimesSync(stamp, startedAt, startedAt);
  } else {
    console.error(`build: ${result.reason instanceof Error ? result.reason.message : result.reason}`);
    process.exitCode = 1;
  }
}
if (wanted.length > 0 && process.exitCode !== 1) {
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`built ${wanted.map((product) => `dist/${product.name}`).join(' and ')} in ${seconds} s`);
}
