/** A request's signature is the HMAC-SHA1 of its field values, in the order of their names, followed by its body. */
import type { AccessKeys, AuthResult } from '../../../security/index.ts';
import type { Header } from './frame.ts';

/** Clients up to 4.9.3 leave this field out of the signature. */
const UNSIGNED_UNTIL = { field: '_UNIQUE_KEY_QUERY', version: 399 };

/** Null if the request is not signed. */
export function verifySignature(keys: AccessKeys, { fields, version }: Header, body: Uint8Array): AuthResult | null {
  const { AccessKey: accessKey, Signature: signature = '' } = fields;
  if (accessKey === undefined) return null;
  const isSigned = (name: string): boolean =>
    name !== 'Signature' && (name !== UNSIGNED_UNTIL.field || version > UNSIGNED_UNTIL.version);
  const values = Object.keys(fields)
    .filter(isSigned)
    .sort()
    .map((name) => fields[name]);
  return keys.verify(accessKey, Buffer.concat([Buffer.from(values.join('')), body]), Buffer.from(signature, 'base64'));
}
