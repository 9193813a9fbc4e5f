/** The settings for authentication and authorization, and the checks between them. */
import { SECURITY_NAME_MAX } from '../cluster/metadata/index.ts';
import { parseMappingRules, parseSuperUsers, SASL_MECHANISMS } from '../security/index.ts';
import type { SaslMechanism, SecuritySettings } from '../security/index.ts';
import type { Setting, SettingValue } from './setting.ts';

const JWKS_URL = 'sasl.oauthbearer.jwks.endpoint.url';

export const SECURITY_SETTINGS = {
  'admin.allowed.hosts': {
    kind: { kind: 'list', allowed: 'a list of host names or *.domain patterns' },
    default: null,
    doc: 'Further names under which the admin port is reached. If set, other names are refused.',
  },
  'admin.api': {
    kind: { kind: 'choice', choices: ['full', 'read-only', 'off'] },
    default: 'full',
    compared: 'access',
    doc: 'What the web console and the HTTP API on the admin port may do.',
  },
  authorizer: { kind: { kind: 'flag' }, default: 'false', compared: 'access', doc: 'Enforce ACLs.' },
  'super.users': {
    kind: { kind: 'text', allowed: 'principals separated by semicolons, such as User:admin;User:ops' },
    default: null,
    compared: 'access',
    doc: 'Principals that may do everything, whatever the ACLs say.',
  },
  'allow.everyone.if.no.acl.found': {
    kind: { kind: 'flag' },
    default: 'false',
    compared: 'access',
    doc: 'Allow all operations on a resource that has no ACL.',
  },
  'bootstrap.user': {
    kind: { kind: 'text', allowed: 'a user name' },
    default: null,
    doc: 'User to create once, so that an administrator can log in. List it in super.users too.',
  },
  'bootstrap.password': {
    kind: { kind: 'text', allowed: 'a password, in quotes in YAML' },
    default: null,
    secret: true,
    doc: 'Initial password of bootstrap.user.',
  },
  'bootstrap.password.file': {
    kind: { kind: 'text', allowed: 'a path' },
    default: null,
    doc: 'File that contains bootstrap.password.',
  },
  'mirror.secrets.dir': {
    kind: { kind: 'text', allowed: 'a path' },
    default: null,
    doc: 'Directory with one folder of credentials for each --from-secret of a mirror.',
  },
  'sasl.enabled.mechanisms': {
    kind: { kind: 'list', allowed: `a list of ${SASL_MECHANISMS.join(', ')}` },
    default: null,
    compared: 'access',
    doc: 'Mechanisms offered on SASL listeners. Default: all, OAUTHBEARER only if a JWKS URL is set.',
  },
  'sasl.server.max.receive.size': {
    kind: { kind: 'whole', least: 1024, most: 16 << 20, unit: 'bytes' },
    default: '524288',
    doc: 'Largest request before authentication.',
  },
  'connections.max.reauth.ms': {
    kind: { kind: 'whole', least: 0, most: 2 ** 31 - 1, unit: 'ms' },
    default: '0',
    compared: 'access',
    doc: 'Time after which a SASL client must authenticate again. 0: only when its token expires.',
  },
  'connection.failed.authentication.delay.ms': {
    kind: { kind: 'whole', least: 0, most: 10_000, unit: 'ms' },
    default: '100',
    doc: 'Delay before a failed login is answered.',
  },
  [JWKS_URL]: {
    kind: { kind: 'text', allowed: 'an https:, http: or file: URL' },
    default: null,
    doc: 'Location of the JSON Web Key Set that verifies tokens.',
  },
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': {
    kind: { kind: 'whole', least: 5000, most: 2 ** 31 - 1, unit: 'ms' },
    default: '3600000',
    doc: 'Age at which the key set is reloaded. A token with an unknown key id or a wrong signature reloads it sooner.',
  },
  'sasl.oauthbearer.expected.issuer': {
    kind: { kind: 'text', allowed: 'an issuer' },
    default: null,
    compared: 'access',
    doc: 'Required iss claim of tokens.',
  },
  'sasl.oauthbearer.expected.audience': {
    kind: { kind: 'list', allowed: 'a list of audiences' },
    default: null,
    compared: 'access',
    doc: 'The aud claim must contain one of these. If unset, tokens must have no audience.',
  },
  'sasl.oauthbearer.sub.claim.name': {
    kind: { kind: 'text', allowed: 'a claim name' },
    default: 'sub',
    compared: 'access',
    doc: 'Claim that holds the user name.',
  },
  'sasl.oauthbearer.clock.skew.seconds': {
    kind: { kind: 'whole', least: 0, most: 3600, unit: 'count' },
    default: '30',
    doc: 'Tolerated clock difference to the identity provider.',
  },
  'ssl.principal.mapping.rules': {
    kind: { kind: 'text', allowed: 'a list of DEFAULT and RULE:<pattern>/<replacement>/ with an optional L or U' },
    default: 'DEFAULT',
    compared: 'access',
    doc: 'Maps the subject of a client certificate to a user name. DEFAULT uses the whole subject.',
  },
} as const satisfies Readonly<Record<string, Setting>>;

type Values = Readonly<Record<keyof typeof SECURITY_SETTINGS, SettingValue>>;

/** Adds what is invalid to `problems`. */
export function securitySettings(values: Values, problems: string[]): SecuritySettings {
  const superUsers = parseSuperUsers(values['super.users'] as string | null);
  for (const name of superUsers) {
    if (!name.startsWith('User:') || /, ?User:/.test(name))
      problems.push(
        `super.users: invalid principal "${name}"; expected ${SECURITY_SETTINGS['super.users'].kind.allowed}`,
      );
  }
  const rules = parseMappingRules(values['ssl.principal.mapping.rules'] as string);
  if (typeof rules === 'string') problems.push(`ssl.principal.mapping.rules: ${rules}`);
  return {
    authorizer: values.authorizer === true,
    superUsers,
    allowIfNoAcl: values['allow.everyone.if.no.acl.found'] === true,
    mechanisms: mechanisms(values, problems),
    reauthMs: Number(values['connections.max.reauth.ms']),
    failureDelayMs: Number(values['connection.failed.authentication.delay.ms']),
    receiveBytesMax: Number(values['sasl.server.max.receive.size']),
    tokens: tokens(values, problems),
    mappingRules: typeof rules === 'string' ? [] : rules,
    bootstrap: bootstrap(values, problems),
  };
}

function mechanisms(values: Values, problems: string[]): readonly SaslMechanism[] {
  const usable = SASL_MECHANISMS.filter((name) => name !== 'OAUTHBEARER' || values[JWKS_URL] !== null);
  const given = (values['sasl.enabled.mechanisms'] as readonly string[] | null) ?? usable;
  for (const name of given) {
    if (usable.some((known) => known === name)) continue;
    const why = name === 'OAUTHBEARER' ? `needs ${JWKS_URL}` : `is not one of ${SASL_MECHANISMS.join(', ')}`;
    problems.push(`sasl.enabled.mechanisms: "${name}" ${why}`);
  }
  return usable.filter((name) => given.includes(name));
}

function tokens(values: Values, problems: string[]): SecuritySettings['tokens'] {
  const jwksUrl = values[JWKS_URL] as string | null;
  if (jwksUrl === null) return null;
  const url = URL.canParse(jwksUrl) ? new URL(jwksUrl) : null;
  if (url === null || !['https:', 'http:', 'file:'].includes(url.protocol) || url.username + url.password !== '')
    problems.push(`${JWKS_URL} must be an https:, http: or file: URL without a user name or password`);
  return {
    jwksUrl,
    refreshMs: Number(values['sasl.oauthbearer.jwks.endpoint.refresh.ms']),
    issuer: values['sasl.oauthbearer.expected.issuer'] as string | null,
    audiences: (values['sasl.oauthbearer.expected.audience'] as readonly string[] | null) ?? [],
    subjectClaim: values['sasl.oauthbearer.sub.claim.name'] as string,
    clockSkewSeconds: Number(values['sasl.oauthbearer.clock.skew.seconds']),
  };
}

/** The process entry has already read `bootstrap.password.file` into `bootstrap.password`. */
function bootstrap(values: Values, problems: string[]): SecuritySettings['bootstrap'] {
  const name = values['bootstrap.user'] as string | null;
  const password = values['bootstrap.password'] as string | null;
  if ((name === null) !== ((password ?? values['bootstrap.password.file']) === null))
    problems.push('set bootstrap.user together with bootstrap.password or bootstrap.password.file');
  if (name !== null && name.length > SECURITY_NAME_MAX)
    problems.push(`bootstrap.user is longer than ${SECURITY_NAME_MAX} characters`);
  return name === null || password === null ? null : { name, password };
}
