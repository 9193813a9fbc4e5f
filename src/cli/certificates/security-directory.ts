/** A directory with a CA, the certificates that it issued and the admin password. The CA and the password are never replaced. */
import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { NODE_CERTIFICATE_NAME } from '../../platform/ports/index.ts';
import { loadIssuer, renameOver } from '../../platform/runtime/index.ts';
import type { CertificateRequest, KeyedCertificate } from '../../platform/runtime/index.ts';
import { readSecret, withTlsFiles } from '../connection-security.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { clientAccess, javaProperties, librdkafkaProperties, LOST_PASSWORD_HELP } from './secure-settings.ts';

const LOOPBACK_NAMES = ['localhost', '127.0.0.1', '::1'];
const OWNER_ONLY = 0o600;
export const WORLD_READABLE = 0o644;

/** Replaces the file in one step, because a running node may reload it at any time. */
export function replaceFile(path: string, text: string, mode: number = OWNER_ONLY): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  if (existsSync(path) && !readdirSync(dirname(path)).includes(basename(path)))
    throw new CliError(
      EXIT.config,
      `${path} would replace a file whose name differs only in case`,
      'choose another name, or move that file',
    );
  const temporary = `${path}.${randomBytes(4).toString('hex')}`;
  writeFileSync(temporary, text, { mode, flag: 'wx', flush: true });
  renameOver(temporary, path);
}

export async function openAuthority(directory: string, ifMissing: 'create' | 'fail'): Promise<KeyedCertificate> {
  const [certificate, key] = [clientAccess(directory).caFile, join(directory, 'ca.key')];
  if (!existsSync(certificate) && !existsSync(key)) {
    if (ifMissing === 'fail')
      throw new CliError(
        EXIT.config,
        `there is no CA in ${directory}`,
        'pass its directory with --dir, or create one with `flotilla cert node`',
      );
    const created = await (await loadIssuer()).createAuthority();
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(key, created.key, { mode: OWNER_ONLY, flag: 'wx', flush: true });
    replaceFile(certificate, created.cert, WORLD_READABLE);
  }
  const authority = await withTlsFiles((tls) => tls.readCredentials({ certificate, key, keyPassword: null, ca: null }));
  if (
    !new X509Certificate(authority.cert).ca ||
    createPrivateKey(authority.key).asymmetricKeyDetails?.namedCurve !== 'prime256v1'
  )
    throw new CliError(
      EXIT.config,
      `${certificate} is not a CA with a P-256 key`,
      'issue certificates with the tool that created it, or use another directory',
    );
  return authority;
}

/** Key and certificate share a file, so that a renewal replaces both at once. Resolves with the expiry time. */
export async function writeCertificate(
  path: string,
  authority: KeyedCertificate,
  request: CertificateRequest,
): Promise<string> {
  const { cert, key } = await (await loadIssuer()).issueCertificate(authority, request);
  replaceFile(path, key + cert);
  return new Date(new X509Certificate(cert).validTo).toISOString();
}

export function nodeRequest(hosts: readonly string[], days: number): CertificateRequest {
  return { commonName: NODE_CERTIFICATE_NAME, hosts: [...hosts, ...LOOPBACK_NAMES, NODE_CERTIFICATE_NAME], days };
}

/** The copy of the admin password in the client settings. */
function passwordCopy(directory: string): string | undefined {
  const path = clientAccess(directory).librdkafkaProperties;
  return existsSync(path) ? /^sasl\.password=(.+)$/m.exec(readFileSync(path, 'utf8'))?.[1] : undefined;
}

/** What to tell the user before {@link writeAdminFiles} replaces a password file that an earlier run wrote. */
export function missingPasswordNotes(directory: string): readonly string[] {
  const { passwordFile, caFile, librdkafkaProperties: copy } = clientAccess(directory);
  if (existsSync(passwordFile) || !existsSync(caFile)) return [];
  return [
    passwordCopy(directory) === undefined
      ? `warning: ${passwordFile} was missing and now has a new password, which an existing cluster refuses; ` +
        `to set it there, ${LOST_PASSWORD_HELP}`
      : `${passwordFile} was missing, and is restored from ${copy}`,
  ];
}

/** Restores or creates the admin password if there is none, writes the client settings, and resolves with the password. */
export async function writeAdminFiles(directory: string): Promise<string> {
  const access = clientAccess(directory);
  if (!existsSync(access.passwordFile))
    replaceFile(access.passwordFile, `${passwordCopy(directory) ?? randomBytes(20).toString('hex')}\n`);
  const password = await readSecret(access.passwordFile, 'password file');
  replaceFile(access.javaProperties, `${javaProperties(access, password).join('\n')}\n`);
  replaceFile(access.librdkafkaProperties, `${librdkafkaProperties(access, password).join('\n')}\n`);
  return password;
}
