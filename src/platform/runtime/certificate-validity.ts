/** Finds the certificate that limits how long each TLS file can be used. */
import { X509Certificate } from 'node:crypto';
import type { Tls, TlsFiles } from '../ports/index.ts';
import type { Credentials } from './tls-credentials.ts';

export type Validities = ReturnType<Tls['certificates']>;

/** The first to expire comes first. */
function certificatesIn(pem: string): readonly X509Certificate[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [])
    .map((block) => new X509Certificate(block))
    .sort((left, right) => Date.parse(left.validTo) - Date.parse(right.validTo));
}

function validityOf(file: string | null, certificate: X509Certificate | undefined): Validities {
  if (file === null || certificate === undefined) return [];
  return [{ file, validFrom: Date.parse(certificate.validFrom), validTo: Date.parse(certificate.validTo) }];
}

/** A chain ends with its first certificate to expire. A CA file may hold unused roots, so the chain's issuer counts if it is there. */
export function certificateValidity(files: TlsFiles, { cert, ca = '' }: Credentials): Validities {
  const chain = certificatesIn(cert);
  const trusted = certificatesIn(ca);
  const issuer = trusted.findLast((root) =>
    chain.some((each) => each.checkIssued(root) && each.verify(root.publicKey)),
  );
  return [...validityOf(files.certificate, chain[0]), ...validityOf(files.ca, issuer ?? trusted.at(-1))];
}
