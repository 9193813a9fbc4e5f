/** The `Tls` port: networks whose connections are encrypted. Real: `src/platform/runtime/node-tls.ts`. The simulator has none. */
import { present } from '../../../raft/index.ts';
import type { Network } from './network.ts';

export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number];
export type ClientAuth = 'none' | 'requested' | 'required';
/** The DNS name that `flotilla cert` puts into node certificates, and into no others. */
export const NODE_CERTIFICATE_NAME = 'flotilla-node';

/** Paths. */
export interface TlsFiles {
  readonly certificate: string;
  readonly key: string;
  readonly keyPassword: string | null;
  readonly ca: string | null;
}

/** How one port uses TLS. */
export interface TlsPolicy {
  /** Names the port in the log. */
  readonly listener: string;
  readonly files: TlsFiles;
  readonly clientAuth: ClientAuth;
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3';
  readonly handshakeTimeoutMs: number;
  readonly reloadIntervalMs: number;
  /** The application protocols that a listener offers. */
  readonly alpn?: readonly string[];
  readonly acceptsPlaintext?: boolean;
  readonly dialsPlaintext?: boolean;
  /** In both directions, the other side's certificate must have one of these DNS names. Replaces host name verification. */
  readonly peerNames?: readonly string[];
  /** Without a peer's name, a certificate is accepted as `isClientOnly` if it has one of these common names. `*` matches any. */
  readonly clientNames?: readonly string[];
  /** This side only dials, so its own certificate needs no peer's name. */
  readonly isClient?: boolean;
}

/** Times are milliseconds since 1970. */
interface CertificateValidity {
  readonly file: string;
  readonly validFrom: number;
  readonly validTo: number;
}

export interface Tls {
  /** One entry for each certificate file and CA file in use. */
  certificates(): readonly CertificateValidity[];
  network(policy: TlsPolicy): Network;
  /** When the certificate that is in use expires, in ISO 8601. */
  expiresAt(policy: TlsPolicy): string;
}

/** The network for a port; a null policy means plaintext. */
export function networkFor(
  ports: { readonly network: Network; readonly tls?: Tls },
  policy: TlsPolicy | null,
): Network {
  return policy === null
    ? ports.network
    : present(ports.tls, 'TLS, which simulated nodes do not support').network(policy);
}

/** Whether the first three bytes of a connection are the header of a TLS handshake record (RFC 8446, 5.1). */
export function isTlsHandshake([type, major, minor = 0]: Uint8Array): boolean {
  return type === 22 && major === 3 && minor >= 1 && minor <= 4;
}
