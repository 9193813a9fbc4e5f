/** The names in a certificate. node:crypto escapes commas and control characters inside values, so splitting is safe. */
import type { X509Certificate } from 'node:crypto';
import type { CertificateSubject } from '../ports/index.ts';
import { javaSubject } from './java-subject.ts';

export function subjectOf({ subject = '', raw }: Partial<X509Certificate>): CertificateSubject {
  const openssl = subject.split('\n').reverse().join(',').replaceAll(' + ', '+');
  const java = (raw && javaSubject(raw)) ?? openssl;
  return java === openssl ? java : { java, openssl };
}

/** Why a certificate is not a node's; null if it is. The CA alone does not decide, because it may also sign for clients. */
export function peerNameMismatch(alternativeNames: string | undefined, allowed: readonly string[]): string | null {
  const names = (alternativeNames ?? '')
    .toLowerCase()
    .split(', ')
    .flatMap((entry) => /^dns:([\w.*-]+)$/.exec(entry)?.[1] ?? []);
  const patterns = names.flatMap((name) => [name, name.replace(/^[^.]+\./, '*.')]);
  if (allowed.some((pattern) => patterns.includes(pattern.toLowerCase()))) return null;
  return `not a node certificate: it has none of the DNS names in peer.ssl.names (${allowed.join(', ')})`;
}

export function hasCommonName({ subject = '' }: Partial<X509Certificate>, allowed: readonly string[]): boolean {
  const attributes = subject.split('\n').map((attribute) => attribute.replaceAll(/\\(\W)/g, '$1'));
  return allowed.some((name) => name === '*' || attributes.includes(`CN=${name}`));
}
