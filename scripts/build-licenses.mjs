/** Collects the versions and licences of the packages whose code is copied into a bundle. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** `require.resolve` cannot be used: a package need not export its package.json. */
function folderOf(name, parent) {
  const candidates = createRequire(join(parent, 'package.json')).resolve.paths('any-package');
  const folder = candidates.map((each) => join(each, name)).find((each) => existsSync(each));
  if (folder === undefined) throw new Error(`${name} is not installed; run npm ci`);
  return folder;
}

/** The notices of the packages `names` and of their dependencies. */
export function licensesOf(root, names) {
  const folders = new Set(names.map((name) => folderOf(name, root)));
  const notices = [];
  for (const folder of folders) {
    const {
      name,
      version,
      license,
      dependencies = {},
    } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    for (const dependency of Object.keys(dependencies)) folders.add(folderOf(dependency, folder));
    const texts = readdirSync(folder)
      .filter((file) => /^(licen[cs]e|notice|copyright)/i.test(file))
      .map((file) => readFileSync(join(folder, file), 'utf8').trim());
    notices.push([`== ${name}@${version} (${license})`, ...texts].join('\n\n'));
  }
  return `${notices.join('\n\n')}\n`;
}
