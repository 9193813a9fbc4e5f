/** Copies the declarations that a package's entry points reach. They are CommonJS, so `import` and `require` share one copy. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

/** Captures the list of names, if there is one, and the path. */
const RELATIVE_IMPORT = /(?:\{([^{}]*)\} from |from |import |import\()['"](\.[^'"]+)\.[tj]s['"]/g;
const RE_EXPORT = /^(export (?:type )?)\{([^{}]*)\}( from .*)$/gm;
/** One that has its lines to itself. */
export const DOC_COMMENT = /^[ \t]*\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n/gm;
const EVERY_NAME = '*';

const isSimulator = (module) => module.startsWith('chaos/');

function specifiers(list) {
  return [...list.matchAll(/(?:type )?([\w$]+)(?: as ([\w$]+))?/g)].map(([text, name, alias = name]) => ({
    text,
    name,
    alias,
  }));
}

/** An index file re-exports its whole folder, of which users' types reach little. */
function keepReExports(declarations, names) {
  if (names.has(EVERY_NAME)) return declarations;
  return declarations.replace(RE_EXPORT, (_, start, list, end) => {
    const used = specifiers(list).filter(({ alias }) => names.has(alias));
    return used.length === 0 ? '' : `${start}{ ${used.map(({ text }) => text).join(', ')} }${end}`;
  });
}

/** By module: its declarations, and the names that others import from it. */
function reachedFrom(root, entries) {
  const modules = new Map();
  const imports = entries.map((module) => [module, [EVERY_NAME]]);
  for (const [module, imported] of imports) {
    const known = modules.get(module)?.names;
    const names = new Set([...(known ?? []), ...imported]);
    if (names.size === known?.size) continue;
    const text = keepReExports(readFileSync(join(root, 'dist/lib', `${module}.d.ts`), 'utf8'), names);
    modules.set(module, { names, text });
    for (const [, list, path] of text.matchAll(RELATIVE_IMPORT))
      imports.push([
        posix.join(module, '..', path),
        list === undefined ? [EVERY_NAME] : specifiers(list).map(({ name }) => name),
      ]);
  }
  return modules;
}

/**
 * `entries` maps a name to its module. Writes NAME.d.ts, NAME.d.mts and `types/` into `target`. The broker's internals, which only
 * the simulator's types reach, lose their comments to keep the package small.
 */
export function buildTypes(root, target, entries) {
  const documented = reachedFrom(
    root,
    Object.values(entries).filter((module) => !isSimulator(module)),
  );
  for (const [module, { text }] of reachedFrom(root, Object.values(entries))) {
    const file = join(target, 'types', `${module}.d.ts`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, documented.has(module) || isSimulator(module) ? text : text.replace(DOC_COMMENT, ''));
  }
  for (const [name, module] of Object.entries(entries))
    for (const extension of ['d.ts', 'd.mts'])
      writeFileSync(join(target, `${name}.${extension}`), `export * from './types/${module}.js';\n`);
}
