/**
 * Finds out who sent a request. The protocol has no login: with access keys, every request is signed.
 *
 * The signature is the HMAC-SHA1 of the field values, in the order of their names, followed by the body.
 */
import type { Connection } from '../../../platform/ports/index.ts';
import { ANONYMOUS } from '../../../security/index.ts';
import type { AuthResult } from '../../../security/index.ts';
import { requiresLogin } from '../../index.ts';
import type { Broker } from './broker.ts';
import type { Header } from './frame.ts';

/** Clients up to 4.9.3 leave this field out of the signature. */
const UNSIGNED_UNTIL = { field: '_UNIQUE_KEY_QUERY', version: 399 };

export function signedBytes({ fields, version }: Pick<Header, 'fields' | 'version'>, body: Uint8Array): Buffer {
  const isSigned = (name: string): boolean =>
    name !== 'Signature' && (name !== UNSIGNED_UNTIL.field || version > UNSIGNED_UNTIL.version);
  const values = Object.keys(fields)
    .filter(isSigned)
    .sort()
    .map((name) => fields[name]);
  return Buffer.concat([Buffer.from(values.join('')), body]);
}

export function authenticate(
  { node, accessKeys }: Broker,
  { certificateSubject: subject = null }: Pick<Connection, 'certificateSubject'>,
  header: Header,
  body: Uint8Array,
): AuthResult {
  const { AccessKey: accessKey, Signature: signature = '' } = header.fields;
  if (accessKeys !== null && accessKey !== undefined)
    return accessKeys.verify(accessKey, signedBytes(header, body), Buffer.from(signature, 'base64'));
  if (subject === null && accessKeys !== null) return { kind: 'failed', reason: 'the request is not signed' };
  if (subject === null && requiresLogin(node))
    return { kind: 'failed', reason: 'the cluster requires a login, but rocketmq.credentials.file is not set' };
  const principal = subject === null ? ANONYMOUS : node.security.certificatePrincipal(subject);
  return principal === null
    ? { kind: 'failed', reason: `no rule in ssl.principal.mapping.rules matches ${subject}` }
    : { kind: 'authenticated', login: { principal, expiresAt: null, isRevoked: () => false } };
}
