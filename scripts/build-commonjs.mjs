/**
 * Builds `dist/lib/commonjs`, which `require` loads for `flotilla/client`, `flotilla/testing` and `flotilla/log`.
 * Jest cannot require an ES module, and TypeScript wants CommonJS declarations,
 * so each is one bundle and a copy of the declarations that it needs.
 */
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';

const ENTRIES = ['src/client/connect', 'chaos/testing'];
const LOG_ENTRY = 'src/log/index';

/**
 * Short names save 3 MiB in every process that loads the bundle; its source map restores them under `--enable-source-maps`.
 * `import` gets the same bundle as `require`, so a process has one list of open directories and one `LogError`.
 * A static import would make Node scan the whole bundle for its exports first.
 */
async function buildLog(target, options) {
  const outfile = join(target, `${LOG_ENTRY}.js`);
  await build({
    ...options,
    entryPoints: [`${LOG_ENTRY}.ts`],
    outfile,
    minifyIdentifiers: true,
    lineLimit: 200,
    sourcemap: 'external',
    // It also prints the name of the error's class.
    footer: {
      js: "Object.defineProperty(module.exports.LogError, 'name', { value: 'LogError' });\n//# sourceMappingURL=source-map.json",
    },
  });
  // The tarball leaves out *.map.
  renameSync(`${outfile}.map`, join(dirname(outfile), 'source-map.json'));
  const names = Object.keys(createRequire(import.meta.url)(outfile)).join(', ');
  writeFileSync(
    join(target, `${LOG_ENTRY}.mjs`),
    `import { createRequire } from 'node:module';\n\nexport const { ${names} } = createRequire(import.meta.url)('./index.js');\n`,
  );
}

/** Call after the library's declarations are written. `logPlugins` keep the broker and the native addons out of `flotilla/log`. */
export async function buildCommonJs(root, options, logPlugins) {
  const library = join(root, 'dist/lib');
  const target = join(library, 'commonjs');
  await build({
    ...options,
    external: ['jose', 'fast-check'],
    entryPoints: ENTRIES.map((entry) => `${entry}.ts`),
    outbase: root,
    outdir: target,
    // Node prints the line of an uncaught error.
    lineLimit: 200,
    sourcemap: false,
  });
  writeFileSync(join(target, 'package.json'), '{"type":"commonjs"}\n');
  await buildLog(target, { ...options, plugins: logPlugins });
  for (const file of declarationsOf(library, [...ENTRIES, LOG_ENTRY])) cpSync(join(library, file), join(target, file));
}

/** The declaration files that `entries` import, directly or not, relative to `library`. */
export function declarationsOf(library, entries) {
  const declarations = new Set(entries.map((entry) => join(`${entry}.d.ts`)));
  for (const file of declarations) {
    for (const [, imported] of readFileSync(join(library, file), 'utf8').matchAll(
      /(?:from |import |import\()['"](\.[^'"]+)\.[tj]s['"]/g,
    ))
      declarations.add(join(dirname(file), `${imported}.d.ts`));
  }
  return declarations;
}
