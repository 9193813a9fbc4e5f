/** The names that a declaration file exports, with the members of its classes and interfaces. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseSync } from '@swc/core';

export function exportedNames(file: string): string[] {
  const from = (source) => exportedNames(join(dirname(file), source.value.replace(/\.[jt]s$/, '.d.ts')));
  return parseSync(readFileSync(file, 'utf8'), { syntax: 'typescript' }).body.flatMap((item) => {
    if (item.type === 'ExportAllDeclaration') return from(item.source);
    if (item.type === 'ExportDeclaration') return declaredNames(item.declaration);
    if (item.type !== 'ExportNamedDeclaration') return [];
    const available = item.source ? from(item.source) : [];
    return item.specifiers.flatMap(({ orig, exported }) => {
      const name = (exported ?? orig).value;
      const members = available.filter((each) => each.startsWith(`${orig.value}.`));
      return [name, ...members.map((member) => member.replace(orig.value, name))];
    });
  });
}

function declaredNames(declaration): string[] {
  if (declaration.type === 'VariableDeclaration')
    return declaration.declarations.flatMap(({ id }) => id.value ?? id.properties.map(({ key }) => key.value));
  const name = (declaration.identifier ?? declaration.id).value;
  const members = declaration.body?.body ?? declaration.body ?? [];
  return [name, ...members.filter(({ key }) => key?.type === 'Identifier').map(({ key }) => `${name}.${key.value}`)];
}
