/**
 * Finds the configs that the target of an import has and its source lacks. Nothing records whether an earlier import or an operator
 * set them, so they are kept with a warning. Only an alias that hides the source's live versions is removed.
 */
import { contextOf, isContext } from '../../cluster/metadata/schemas/index.ts';
import { readConfigs } from './dump.ts';
import type { DumpOptions, RegistryDump } from './dump.ts';
import type { RegistryTransport } from './messages.ts';
import { callRegistry, subjectPath } from './registry-client.ts';

const byScope = (configs: RegistryDump['configs']): ReadonlyMap<string, Readonly<Record<string, unknown>>> =>
  new Map(configs.map(({ subject, config }) => [subject ?? '', { ...config }]));

/** @param imported the subjects and contexts that the import covers */
export async function reviewStaleConfigs(
  to: RegistryTransport,
  source: RegistryDump,
  imported: ReadonlySet<string>,
  { exclude = [], onWarning }: DumpOptions,
): Promise<void> {
  const listed = await callRegistry<readonly string[]>(to, 'GET', '/subjects?configured=true');
  const scopes = [...new Set([...listed, ...imported])].filter((scope) => !exclude.includes(scope));
  const [held, wanted] = [byScope(await readConfigs(to, scopes)), byScope(source.configs)];
  const live = new Set(source.versions.flatMap(({ subject, deleted }) => (deleted === true ? [] : subject)));
  for (const [scope, config] of held) {
    // The target reports inherited values too.
    const inherited = scope === '' ? undefined : held.get(isContext(scope) ? '' : contextOf(scope));
    for (const [key, value] of Object.entries(config)) {
      // A registry always has a global level.
      if (scope === '' && key === 'compatibilityLevel') continue;
      const text = JSON.stringify(value);
      if ((wanted.get(scope)?.[key] ?? '') !== '' || text === JSON.stringify(inherited?.[key])) continue;
      const [what, path] = [
        `the config ${key}=${text} of ${scope || 'the registry'}`,
        subjectPath('config', scope || null),
      ];
      if (key === 'alias' && live.has(scope)) {
        await callRegistry(to, 'PUT', path, { alias: '' });
        onWarning?.(`${what} was removed, because the source serves that subject's own versions`);
      } else if (key === 'alias' || scope === '' || imported.has(scope))
        onWarning?.(
          `${what} was kept, but not found at the source; to remove it, send DELETE ${path} and import again`,
        );
    }
  }
}
