/** The SASL_SSL login of `--secure`, which drivers read from their environment. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { RealCluster } from '../../chaos/testing.ts';

export interface Login {
  readonly caFile: string;
  readonly user: string;
  readonly password: string;
}

const DRIVER_USER = 'interop';

/** Null unless all three variables are set. */
export function readLogin(environment: NodeJS.ProcessEnv): Login | null {
  const { INTEROP_CA_FILE: caFile = '', INTEROP_USER: user = '', INTEROP_PASSWORD: password = '' } = environment;
  return [caFile, user, password].includes('') ? null : { caFile, user, password };
}

/** Without a login, this unsets inherited variables. */
export function loginVariables(login: Login | null): NodeJS.ProcessEnv {
  return { INTEROP_CA_FILE: login?.caFile, INTEROP_USER: login?.user, INTEROP_PASSWORD: login?.password };
}

/** Drivers do not log in as the admin, because a super user skips the ACL lookup. */
export function createDriverUser(bootstrap: string, admin: NonNullable<RealCluster['security']>): Login {
  const program = join(process.cwd(), 'dist', 'bin', 'flotilla.js');
  const connection = ['--bootstrap', bootstrap, '--tls-ca', admin.caFile];
  const login = ['--sasl-user', admin.user, '--sasl-password-file', admin.passwordFile];
  const flotilla = (command: string): string =>
    execFileSync(process.execPath, [program, ...command.split(' '), ...connection, ...login], { encoding: 'utf8' });
  const { password } = JSON.parse(flotilla(`user create ${DRIVER_USER} -o json`)) as { readonly password: string };
  flotilla(`acl add --principal ${DRIVER_USER} --operation all --cluster --topic * --group * --transactional-id *`);
  return { caFile: admin.caFile, user: DRIVER_USER, password };
}
