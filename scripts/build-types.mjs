/** Copies the declarations that a package's entry points reach. They are CommonJS, so `import` and `require` share one copy. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

const RELATIVE_IMPORT = /(?:from |import |import\()['"](\.[^'"]+)\.[tj]s['"]/g;
/** Generated code refers to its types, and users do not install it. */
const PROTOBUF = '"protobufjs/minimal.js"';

/** `entries` maps a name to its module. Writes NAME.d.ts, NAME.d.mts and `types/` into `target`. */
export function buildTypes(root, target, entries) {
  const modules = new Set(Object.values(entries));
  for (const module of modules) {
    const text = readFileSync(join(root, 'dist/lib', `${module}.d.ts`), 'utf8');
    for (const [, imported] of text.matchAll(RELATIVE_IMPORT)) modules.add(posix.join(module, '..', imported));
    const file = join(target, 'types', `${module}.d.ts`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text.replace(PROTOBUF, '"./protobufjs.js"'));
    if (text.includes(PROTOBUF))
      cpSync(join(root, 'node_modules/protobufjs/index.d.ts'), join(dirname(file), 'protobufjs.d.ts'));
  }
  for (const [name, module] of Object.entries(entries))
    for (const extension of ['d.ts', 'd.mts'])
      writeFileSync(join(target, `${name}.${extension}`), `export * from './types/${module}.js';\n`);
}
