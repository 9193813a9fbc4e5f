/** The routes for compatibility levels and modes, of a subject or of the whole registry. */
import {
  COMPATIBILITY_LEVELS,
  contextOf,
  CONTRACT_SETTINGS,
  effectiveSettings,
  isContext,
  NAME_SETTINGS,
  qualified,
  REGISTRY_MODES,
  TEXT_SETTINGS,
} from '../../cluster/metadata/schemas/index.ts';
import type { EffectiveSettings, SubjectSettings } from '../../cluster/metadata/schemas/index.ts';
import { authorize } from './access.ts';
import { failure, unsupported } from './errors.ts';
import {
  isUnset,
  quoted,
  readFlag,
  readMetadata,
  readOptionalNumber,
  readPropertyName,
  readRuleSet,
  readSubject,
} from './input.ts';
import { route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';

/** Some clients send back what GET returned, with `compatibilityLevel`. */
const CONFIG_FIELDS = ['compatibility', 'compatibilityLevel', 'normalize', ...TEXT_SETTINGS];

function choice<Value extends string>(
  values: readonly Value[],
  given: unknown,
  reason: 'invalid-level' | 'invalid-mode',
): Value {
  const value = values.find((each) => typeof given === 'string' && each === given.toUpperCase());
  if (value !== undefined) return value;
  const what = reason === 'invalid-level' ? 'compatibility level' : 'mode';
  throw failure(reason, `Invalid ${what} ${quoted(given)}. Valid values are ${values.join(', ')}`);
}

/** The settings in effect. A subject that has none of `keys` itself is not found, unless `defaultToGlobal` is set. */
async function settingsOf(
  { store, subject, query }: RegistryCall,
  keys: readonly (keyof SubjectSettings)[],
): Promise<EffectiveSettings> {
  const state = await store.current();
  const own = state.settings.get(subject) ?? {};
  if (isContext(subject) || readFlag(query, 'defaultToGlobal') || keys.some((key) => key in own))
    return effectiveSettings(state, subject);
  const [reason, what] = keys.includes('mode')
    ? (['no-mode', 'mode'] as const)
    : (['no-config', 'compatibility'] as const);
  throw failure(reason, `Subject '${subject}' does not have subject-level ${what} configured`);
}

function contractEntity(settings: Readonly<Record<string, string | null>>): object {
  return Object.fromEntries([
    ...CONTRACT_SETTINGS.flatMap((key) =>
      settings[key] ? [[key, JSON.parse(settings[key]) as unknown] as const] : [],
    ),
    ...NAME_SETTINGS.flatMap((key) => (settings[key] ? [[key, settings[key]] as const] : [])),
  ]);
}

/** An empty object removes the setting. */
function readContract(body: RegistryCall['body']): Readonly<Record<string, string | null>> {
  const given = CONTRACT_SETTINGS.filter((key) => body[key]);
  return Object.fromEntries(
    given.map((key) => [key, (key.endsWith('RuleSet') ? readRuleSet : readMetadata)(body[key]) || null]),
  );
}

/** An alias redirects other users' registrations and deletions, so it needs the permission on its target too. */
function readAlias({ access, subject, body }: RegistryCall): string {
  if (isContext(subject)) throw failure('unprocessable', 'only a subject can have an alias');
  const alias = readSubject(body['alias']);
  authorize(access, 'alter-configs', readSubject(qualified(contextOf(subject), alias)));
  return alias;
}

/** An empty text removes the setting. */
function readNames(call: RegistryCall): Readonly<Record<string, string | null>> {
  const { body } = call;
  return {
    ...Object.fromEntries(NAME_SETTINGS.filter((key) => body[key] === '').map((key) => [key, null])),
    ...(!isUnset(body['alias']) && { alias: readAlias(call) }),
    ...(!isUnset(body['compatibilityGroup']) && { compatibilityGroup: readPropertyName(body['compatibilityGroup']) }),
  };
}

async function getConfig(call: RegistryCall): Promise<object> {
  const { compatibility, normalize, ...rest } = await settingsOf(call, [
    'compatibility',
    'normalize',
    ...TEXT_SETTINGS,
  ]);
  return { compatibilityLevel: compatibility, ...(normalize && { normalize }), ...contractEntity(rest) };
}

async function putConfig(call: RegistryCall): Promise<object> {
  const { body, subject } = call;
  for (const [field, value] of Object.entries(body))
    if (!CONFIG_FIELDS.includes(field) && !isUnset(value)) throw unsupported(`the config ${quoted(field)}`);
  const [level, normalize] = [body['compatibility'] ?? body['compatibilityLevel'] ?? null, body['normalize'] ?? null];
  if (normalize !== null && typeof normalize !== 'boolean')
    throw failure('unprocessable', 'normalize must be true or false');
  const contract = { ...readContract(body), ...readNames(call) };
  const settings = {
    ...((level !== null || (normalize === null && Object.keys(contract).length === 0)) && {
      compatibility: choice(COMPATIBILITY_LEVELS, level, 'invalid-level'),
    }),
    ...(normalize !== null && { normalize }),
  };
  call.audit();
  await call.store.change({ kind: 'configure', subject, settings: { ...settings, ...contract }, force: false });
  return { ...settings, ...contractEntity(contract) };
}

async function deleteConfig(call: RegistryCall): Promise<object> {
  const before = await getConfig(call);
  call.audit();
  await call.store.change({
    kind: 'configure',
    subject: call.subject,
    settings: {
      compatibility: null,
      normalize: null,
      ...Object.fromEntries(TEXT_SETTINGS.map((key) => [key, null])),
    },
    force: false,
  });
  return before;
}

async function getMode(call: RegistryCall): Promise<object> {
  return { mode: (await settingsOf(call, ['mode'])).mode };
}

/** `maxId` is Flotilla's addition, for the ids that the source of an import has assigned and deleted. */
async function putMode(call: RegistryCall): Promise<object> {
  const settings = { mode: choice(REGISTRY_MODES, call.body['mode'], 'invalid-mode') };
  const [force, maxId] = [readFlag(call.query, 'force'), readOptionalNumber(call.body, 'maxId') ?? 0];
  call.audit();
  await call.store.change({ kind: 'configure', subject: call.subject, settings, force, maxId });
  return settings;
}

async function deleteMode(call: RegistryCall): Promise<object> {
  const before = await getMode(call);
  call.audit();
  await call.store.change({ kind: 'configure', subject: call.subject, settings: { mode: null }, force: false });
  return before;
}

export const SETTINGS_ROUTES: readonly RegistryRoute[] = [
  route('GET /config', 'filtered', getConfig),
  route('PUT /config', 'alter-configs', putConfig),
  route('DELETE /config', 'alter-configs', deleteConfig),
  route('GET /config/:subject', 'describe', getConfig),
  route('PUT /config/:subject', 'alter-configs', putConfig),
  route('DELETE /config/:subject', 'alter-configs', deleteConfig),
  route('GET /mode', 'filtered', getMode),
  route('PUT /mode', 'administrator', putMode),
  route('DELETE /mode', 'administrator', deleteMode),
  route('GET /mode/:subject', 'describe', getMode),
  route('PUT /mode/:subject', 'administrator', putMode),
  route('DELETE /mode/:subject', 'administrator', deleteMode),
];
