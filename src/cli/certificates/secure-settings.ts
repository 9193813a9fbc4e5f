/** The files of a security directory, and the node and client settings that use them. */
import { join } from 'node:path';
import type { ClientAccess } from '../../client/index.ts';

export const ADMIN_USER = 'admin';
export const ADMIN_MECHANISM = 'SCRAM-SHA-512';
export const LOST_PASSWORD_HELP = 'see "A lost admin password" in docs/operate/security.md';

/** The security directory of `up --secure`. */
export const securityDirectoryOf = (dataDir: string): string => join(dataDir, 'security');

export function clientAccess(directory: string): ClientAccess {
  return {
    protocol: 'SASL_SSL',
    mechanism: ADMIN_MECHANISM,
    user: ADMIN_USER,
    passwordFile: join(directory, 'admin.password'),
    caFile: join(directory, 'ca.crt'),
    javaProperties: join(directory, 'client.properties'),
    librdkafkaProperties: join(directory, 'librdkafka.properties'),
  };
}

/** @param extra a user to create instead of the admin, and super users besides it */
export function secureNodeSettings(
  directory: string,
  certificateName: string,
  extra: { readonly bootstrapUser?: string | undefined; readonly superUsers?: string | undefined } = {},
): readonly (readonly [string, string])[] {
  const { protocol, user, passwordFile, caFile } = clientAccess(directory);
  return [
    ['security.protocol', protocol],
    ['ssl.certificate.location', join(directory, certificateName)],
    ['ssl.ca.location', caFile],
    ['peer.tls', 'require'],
    ['admin.tls', 'true'],
    ['authorizer', 'true'],
    ['super.users', extra.superUsers ? `User:${user};${extra.superUsers}` : `User:${user}`],
    ['bootstrap.user', extra.bootstrapUser || user],
    ['bootstrap.password.file', passwordFile],
  ];
}

export function librdkafkaProperties(
  { protocol, mechanism, user, caFile }: ClientAccess,
  password: string,
): readonly string[] {
  return [
    `security.protocol=${protocol}`,
    `ssl.ca.location=${caFile}`,
    `sasl.mechanism=${mechanism}`,
    `sasl.username=${user}`,
    `sasl.password=${password}`,
  ];
}

export function javaProperties(
  { protocol, mechanism, user, caFile }: ClientAccess,
  password: string,
): readonly string[] {
  const login = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password=${JSON.stringify(password)};`;
  const lines = [
    `security.protocol=${protocol}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${caFile}`,
    `sasl.mechanism=${mechanism}`,
    `sasl.jaas.config=${login}`,
  ];
  // Java reads the file as ISO 8859-1, with backslash escapes.
  return lines.map((line) =>
    line.replaceAll(/[^ -~]|\\/g, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );
}

/** The password is left out, because this output often ends up in logs. */
export function describeClientAccess(access: ClientAccess): readonly string[] {
  return [
    'client settings:',
    ...librdkafkaProperties(access, `<in ${access.passwordFile}>`).map((line) => `  ${line}`),
    '',
    'ready to use, with the password:',
    `  Java and Kafka's tools  ${access.javaProperties}`,
    `  librdkafka and kcat -F  ${access.librdkafkaProperties}`,
    '',
  ];
}
