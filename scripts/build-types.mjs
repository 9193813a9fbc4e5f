/** Copies the declarations that a package's entry points reach. They are CommonJS, so `import` and `require` share one copy. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

/** Captures the list of names, if there is one, and the path. */
const RELATIVE_IMPORT = /(?:\{([^{}]*)\} from |from |import |import\()['"](\.[^'"]+)\.[tj]s['"]/g;
const NAME_LIST = /^((?:import|export) (?:type )?)\{([^{}]*)\}( from .*\n)$/;
const COMMENTS = String.raw`(?:/\*(?:(?!\*/)[^])*\*/\n)*`;
/** A top-level statement after its comments. In tsc's output, only a statement begins a line with a letter. */
const STATEMENT = new RegExp(String.raw`(${COMMENTS})([^]+?\n)(?=${COMMENTS}[a-z]|$)`, 'g');
const DECLARED_NAME =
  /^(?:export )?(?:declare )?(?:abstract )?(?:class|const|function|interface|namespace|type) ([\w$]+)/;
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

/** Keeps the declarations of `names`, what those refer to, and their imports. Users' types reach little of most modules. */
function keepUsed(declarations, names) {
  if (names.has(EVERY_NAME)) return declarations;
  const statements = [...declarations.matchAll(STATEMENT)].map(([, comment, code]) => ({ comment, code }));
  const used = new Set(names);
  const isKept = (code) => !DECLARED_NAME.test(code) || used.has(DECLARED_NAME.exec(code)[1]);
  for (let known = -1; known < used.size;) {
    known = used.size;
    for (const { code } of statements)
      if (isKept(code) && !NAME_LIST.test(code)) for (const word of code.match(/[\w$]+/g) ?? []) used.add(word);
  }
  const kept = statements.map(({ comment, code }) => {
    const [, start, list, end] = NAME_LIST.exec(code) ?? [];
    if (list === undefined) return isKept(code) ? comment + code : '';
    const wanted = specifiers(list).filter(({ alias }) => (start.startsWith('import') ? used : names).has(alias));
    return wanted.length === 0 ? '' : `${comment}${start}{ ${wanted.map(({ text }) => text).join(', ')} }${end}`;
  });
  return kept.join('');
}

/** By module: its declarations, and the names that others import from it. */
function reachedFrom(root, entries) {
  const modules = new Map();
  const imports = entries.map((module) => [module, [EVERY_NAME]]);
  for (const [module, imported] of imports) {
    const known = modules.get(module)?.names;
    const names = new Set([...(known ?? []), ...imported]);
    if (names.size === known?.size) continue;
    const text = keepUsed(readFileSync(join(root, 'dist/lib', `${module}.d.ts`), 'utf8'), names);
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
