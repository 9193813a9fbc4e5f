/** The users and ACLs of the target that the backup lacks. A restore keeps them, so they give access to the restored data. */
import { refuseUnlessOk } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { aclKey, decodeAcl, describeAcl, encodeAclFilter, userNames } from '../../cluster/metadata/index.ts';
import type { Acl, MetadataImage } from '../../cluster/metadata/index.ts';
import { API_TABLE, errorCode } from '../../kafka-wire/index.ts';

const EVERY_ACL = encodeAclFilter({
  resourceType: null,
  name: null,
  pattern: null,
  principal: null,
  host: null,
  operation: null,
  permission: null,
});

/** One warning for each. */
export async function extraAccessWarnings(
  client: KafkaClient,
  { security }: MetadataImage,
): Promise<readonly string[]> {
  const known = new Set(userNames(security));
  const users = (await targetUsers(client)).filter((name) => !known.has(name));
  const acls = (await targetAcls(client)).filter((acl) => !security.acls.has(aclKey(acl)));
  return [
    ...users.map((name) => {
      const state = security.bootstrapped.includes(name)
        ? 'was deleted before the backup, but exists in this cluster, perhaps with its old bootstrap password'
        : 'is not in the backup, and keeps its access';
      return `user ${name} ${state}: unless it is needed, remove it with \`flotilla user delete\``;
    }),
    ...acls.map(
      (acl) => `ACL ${describeAcl(acl)} is not in the backup, and stays in force: see \`flotilla acl remove\``,
    ),
  ];
}

async function targetUsers(client: KafkaClient): Promise<readonly string[]> {
  const response = await client.retry(() => client.any(API_TABLE.describeUserScramCredentials.schema, { users: null }));
  refuseUnlessOk(response.errorCode, 'list users', response.errorMessage);
  return response.results.map(({ user }) => user).sort();
}

/** Without an authorizer, ACLs have no effect and cannot be listed. */
async function targetAcls(client: KafkaClient): Promise<readonly Acl[]> {
  const response = await client.retry(() => client.any(API_TABLE.describeAcls.schema, EVERY_ACL));
  if (response.errorCode === errorCode('SECURITY_DISABLED')) return [];
  refuseUnlessOk(response.errorCode, 'list ACLs', response.errorMessage);
  return response.resources.flatMap((resource) =>
    resource.acls.flatMap((entry) => decodeAcl({ ...resource, ...entry }) ?? []),
  );
}
