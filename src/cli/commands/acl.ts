/** `flotilla acl`: adds, removes and lists ACLs, and evaluates them with the same authorizer as the nodes. */
import { refuseUnlessOk } from '../../client/index.ts';
import {
  aclKey,
  decodeAcl,
  encodeAcl,
  encodeAclFilter,
  keyResource,
  matchesFilter,
  parseExchangeResource,
  VHOST_RESOURCE,
} from '../../cluster/metadata/index.ts';
import type { Acl, AclFilter } from '../../cluster/metadata/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import { Authorizer, canonicalHost, describeVerdict, parseSuperUsers, vhostQuestion } from '../../security/index.ts';
import type { Principal } from '../../security/index.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted, table } from '../output.ts';
import { aclsOf, filtersOf, RESOURCE_OPTIONS } from './acl-options.ts';
import type { AclOptions } from './acl-options.ts';
import { previewed } from './preview.ts';

export async function aclAdd(context: CliContext, options: AclOptions): Promise<void> {
  const acls = aclsOf(options);
  const glob = acls.find(({ name, pattern }) => name.endsWith('*') && (name !== '*' || pattern === 'prefixed'));
  if (glob !== undefined)
    throw new CliError(
      EXIT.usage,
      `the * in "${glob.name}" would not act as a wildcard`,
      'use * alone, or a prefix without * and --prefixed',
    );
  const creations = acls.map(encodeAcl).map((acl) => ({ ...acl, resourcePatternType: acl.patternType }));
  const add = async (): Promise<void> => {
    const { results } = await context.access.kafka.any(API_TABLE.createAcls.schema, { creations });
    for (const { errorCode, errorMessage } of results) refuseUnlessOk(errorCode, 'add ACLs', errorMessage);
    await showAcls(context, acls, 'added');
  };
  await previewed(context, { path: ['acls'], body: { add: acls }, dryRun: options.dryRun === true }, add);
}

export async function aclRemove(context: CliContext, options: AclOptions): Promise<void> {
  const filters = filtersOf(options);
  if (filters.some(({ principal, name }) => principal === null && name === null))
    throw new CliError(EXIT.usage, `--principal, ${RESOURCE_OPTIONS} is required`);
  const matching = await describeAcls(context, filters);
  const remove = async (): Promise<void> => {
    const acls = options.dryRun === true ? matching : await deleteAcls(context, filters);
    if (acls.length === 0)
      throw new CliError(
        EXIT.data,
        'no ACL matches',
        'see `flotilla acl list`; prefix rules need --prefixed and deny rules need --deny',
      );
    await showAcls(context, acls, options.dryRun === true ? 'would remove' : 'removed');
  };
  await previewed(context, { path: ['acls'], body: { remove: matching } }, remove);
}

export async function aclList(context: CliContext, options: AclOptions): Promise<void> {
  const filters = filtersOf(options).map((filter): AclFilter => ({ ...filter, pattern: 'match', permission: null }));
  await showAcls(context, await applicableAcls(context, filters), null);
}

/** Exits with 77 unless everything is allowed. */
export async function aclCheck(context: CliContext, options: AclOptions): Promise<number> {
  const questions = aclsOf(options);
  if (questions.some(({ operation }) => operation === 'all'))
    throw new CliError(
      EXIT.usage,
      'cannot check --operation all',
      'list the operations, such as --operation read,write',
    );
  const settings = await authorizerSettings(context);
  const inVhosts = questions.flatMap((each) => {
    const name = parseExchangeResource(each.name)?.exchange ?? each.name;
    const question = each.resourceType === 'topic' ? vhostQuestion(each.operation, name) : null;
    return question === null ? [] : [{ ...each, ...question }];
  });
  const filters = [...questions, ...inVhosts].map((each): AclFilter => ({
    ...each,
    pattern: 'match',
    principal: null,
    host: null,
    operation: null,
    permission: null,
  }));
  const acls = settings.authorizer ? await applicableAcls(context, filters) : [];
  if (options.host === undefined && acls.some(({ host }) => host !== '*'))
    context.note('some ACLs apply to one host only; pass --host to include them');
  const byKey = new Map(acls.map((acl) => [aclKey(acl), acl]));
  const authorizer = new Authorizer(settings, () => byKey, null);
  const results = questions.map(({ principal, host, operation, resourceType, name }) => {
    const verdict = authorizer.explain(
      { principal: principal as Principal, host: canonicalHost(host) },
      operation,
      resourceType,
      name,
    );
    const acl = typeof verdict.by === 'string' ? null : verdict.by;
    return {
      allowed: verdict.allowed,
      principal,
      host,
      operation,
      resourceType,
      name,
      reason: describeVerdict(verdict),
      acl,
    };
  });
  if (results.some(({ acl }) => acl?.name.startsWith(VHOST_RESOURCE) === true))
    context.note('an ACL on a virtual host applies only if the topic is a queue or does not exist');
  const rows = results.map((each) => [
    each.allowed ? 'allowed' : 'denied',
    each.principal,
    each.host,
    each.operation,
    `${each.resourceType} ${each.name}`,
    each.reason,
  ]);
  await show(context, {
    value: results,
    items: results,
    table: () =>
      table(['result', 'principal', 'host', 'operation', 'resource', 'decided by'], rows, {
        drop: ['host'],
        wrap: ['decided by'],
      }),
  });
  return results.every(({ allowed }) => allowed) ? EXIT.ok : EXIT.denied;
}

async function authorizerSettings({ access }: CliContext): Promise<ConstructorParameters<typeof Authorizer>[0]> {
  const keys = ['authorizer', 'super.users', 'allow.everyone.if.no.acl.found'];
  const { brokers } = await access.kafka.refresh([]);
  const configs = await access.kafka.firstOf([...brokers.keys()], (node) =>
    access.admin.describeConfigs({ kind: 'broker', node }, { keys }),
  );
  const [authorizer, superUsers, allowIfNoAcl] = keys.map((name) => configs.find(({ key }) => key === name)?.value);
  return {
    authorizer: authorizer === 'true',
    superUsers: parseSuperUsers(superUsers ?? null),
    allowIfNoAcl: allowIfNoAcl === 'true',
  };
}

/** Kafka's filters do not relate an exchange to its routing keys. Naming either selects the ACLs of the exchange and of all its keys. */
async function applicableAcls(context: CliContext, filters: readonly AclFilter[]): Promise<readonly Acl[]> {
  const exchangeOf = ({ resourceType, name }: AclFilter): string | undefined =>
    resourceType === 'topic' ? parseExchangeResource(name ?? '')?.exchange : undefined;
  const applies = (acl: Acl, filter: AclFilter): boolean => {
    const exchange = exchangeOf(filter);
    if (exchange === undefined) return matchesFilter(acl, filter);
    return matchesFilter(acl, { ...filter, name: acl.name.startsWith(keyResource(exchange, '')) ? null : exchange });
  };
  const wider = filters.map((filter) => (exchangeOf(filter) === undefined ? filter : { ...filter, name: null }));
  return (await describeAcls(context, wider)).filter((acl) => filters.some((filter) => applies(acl, filter)));
}

async function describeAcls({ access }: CliContext, filters: readonly AclFilter[]): Promise<readonly Acl[]> {
  const found = new Map<string, Acl>();
  for (const filter of filters) {
    const { errorCode, errorMessage, resources } = await access.kafka.any(
      API_TABLE.describeAcls.schema,
      encodeAclFilter(filter),
    );
    refuseUnlessOk(errorCode, 'list ACLs', errorMessage);
    const acls = resources.flatMap((resource) =>
      resource.acls.flatMap((entry) => decodeAcl({ ...resource, ...entry }) ?? []),
    );
    for (const acl of acls) found.set(aclKey(acl), acl);
  }
  return [...found].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, acl]) => acl);
}

async function deleteAcls({ access }: CliContext, filters: readonly AclFilter[]): Promise<readonly Acl[]> {
  const { filterResults } = await access.kafka.any(API_TABLE.deleteAcls.schema, {
    filters: filters.map(encodeAclFilter),
  });
  for (const { errorCode, errorMessage } of filterResults) refuseUnlessOk(errorCode, 'remove ACLs', errorMessage);
  return filterResults.flatMap(({ matchingAcls }) => matchingAcls.flatMap((acl) => decodeAcl(acl) ?? []));
}

function showAcls(context: CliContext, acls: readonly Acl[], verb: string | null): Promise<void> {
  const headers = ['permission', 'principal', 'host', 'operation', 'type', 'name', 'pattern'];
  const rows = acls.map((acl) => [
    acl.permission,
    acl.principal,
    acl.host,
    acl.operation,
    acl.resourceType,
    acl.name,
    acl.pattern,
  ]);
  const title = verb === null ? '' : `${verb} ${counted(acls.length, 'ACL')}\n`;
  return show(context, {
    value: acls,
    items: acls,
    table: () => (acls.length === 0 ? 'no ACLs' : title + table(headers, rows)),
  });
}
