/** The TLS options and the login with which a client reaches a local secure cluster as its administrator. */
import { clientAccess, securityDirectoryOf } from '../../src/cli/certificates/secure-settings.ts';
import { asLocalAdmin, connectionSecurity } from '../../src/cli/connection-security.ts';
import type { ConnectionSecurity } from '../../src/cli/connection-security.ts';

export function securityOf(dataDir: string): Promise<ConnectionSecurity> {
  return connectionSecurity(asLocalAdmin(clientAccess(securityDirectoryOf(dataDir))));
}
