/** `--secure`: TLS on every hop, a SCRAM login, and 10,000 ACLs. The user is no super user, so every request is authorized. */
import { clientAccess, securityDirectoryOf } from '../src/cli/certificates/secure-settings.ts';
import { asLocalAdmin, connectionSecurity } from '../src/cli/connection-security.ts';
import type { ConnectionSecurity } from '../src/cli/connection-security.ts';
import type { KafkaClient } from '../src/client/index.ts';
import { API_TABLE } from '../src/kafka-wire/index.ts';

export const IS_SECURE: boolean = process.argv.includes('--secure');
/** The cluster resource has no ACL, which lets the user create the others. */
export const SECURE_SETTINGS = { 'super.users': 'User:nobody', 'allow.everyone.if.no.acl.found': true } as const;

const ACLS = 10_000;
const ACLS_PER_REQUEST = 500;
const [TOPIC, LITERAL, PREFIXED, ALL, ALLOW] = [2, 3, 4, 2, 3];

export function securityOf(dataDir: string): Promise<ConnectionSecurity> {
  return connectionSecurity(asLocalAdmin(clientAccess(securityDirectoryOf(dataDir))));
}

/** One ACL gives the user all topics. The rest are literal and prefixed ones for 100 other users. */
export async function createAcls(client: KafkaClient): Promise<void> {
  const acls = Array.from({ length: ACLS }, (_, at) => ({
    resourceType: TOPIC,
    resourceName: at === 0 ? '*' : `team-${at}`,
    resourcePatternType: at % 2 === 0 ? LITERAL : PREFIXED,
    principal: at === 0 ? 'User:admin' : `User:user-${at % 100}`,
    host: '*',
    operation: ALL,
    permissionType: ALLOW,
  }));
  while (acls.length > 0) {
    const { results } = await client.any(API_TABLE.createAcls.schema, { creations: acls.splice(0, ACLS_PER_REQUEST) });
    const failed = results.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined)
      throw new Error(`CreateAcls failed with error ${failed.errorCode}: ${failed.errorMessage}`);
  }
}
