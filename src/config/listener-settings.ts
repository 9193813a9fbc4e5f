/** The rows of the settings table for listeners and TLS. `listeners.ts` checks them against each other. */
import { NODE_CERTIFICATE_NAME, SECURITY_PROTOCOLS } from '../platform/ports/index.ts';
import type { Setting, SettingKind } from './setting.ts';

export const CLIENT_AUTH_MODES = ['none', 'requested', 'required'] as const;

const list = (allowed: string): SettingKind => ({ kind: 'list', allowed });
const choice = (choices: readonly string[]): SettingKind => ({ kind: 'choice', choices });
const file = (doc: string): Setting => ({ kind: { kind: 'text', allowed: 'a path' }, default: null, doc });
const advertisedPort = (key: string): Setting => ({
  kind: { kind: 'whole', least: 1, most: 65535, unit: 'port' },
  default: null,
  doc: `Port to advertise when \`${key}\` is remapped.`,
});

export const LISTENER_SETTINGS = {
  listeners: {
    kind: list('a list of NAME://host:port'),
    default: null,
    compared: 'access',
    doc: 'Up to 16 Kafka listeners. An empty host means 0.0.0.0. Default: one listener on `host` and `kafka.port`.',
  },
  'advertised.listeners': {
    kind: list('a list of NAME://host:port'),
    default: null,
    doc: 'Address that clients of each listener connect to. Default: `advertised.host` or the bound host, and the bound port.',
  },
  'listener.security.protocol.map': {
    kind: list('a list of NAME:PROTOCOL'),
    default: null,
    compared: 'access',
    doc: 'Security protocol of each listener that is not named after its protocol.',
  },
  'security.protocol': {
    kind: choice(SECURITY_PROTOCOLS),
    default: 'PLAINTEXT',
    compared: 'access',
    doc: 'Protocol and name of the listener on `kafka.port`. Cannot be combined with `listeners`.',
  },
  'peer.host': {
    kind: { kind: 'text', allowed: 'a host name or address' },
    default: null,
    doc: 'Address that the peer port listens on. Default: the value of `host`.',
  },
  'advertised.kafka.port': advertisedPort('kafka.port'),
  'advertised.peer.port': advertisedPort('peer.port'),
  'advertised.admin.port': advertisedPort('admin.port'),
  'ssl.certificate.location': file('PEM file with the certificate of this node, followed by any intermediates.'),
  'ssl.key.location': file('PEM file with the private key. Default: the certificate file.'),
  'ssl.key.password.location': file('File with the password of an encrypted private key.'),
  'ssl.ca.location': file('PEM file with the CAs that client and peer certificates are verified against.'),
  'ssl.client.auth': {
    kind: choice(CLIENT_AUTH_MODES),
    default: 'none',
    compared: 'access',
    doc: 'Whether SSL listeners ask for a client certificate. As in Kafka, it does not apply to SASL_SSL listeners.',
  },
  'listener.ssl.client.auth.map': {
    kind: list('a list of NAME:mode'),
    default: null,
    compared: 'access',
    doc: '`ssl.client.auth` for individual SSL or SASL_SSL listeners.',
  },
  'ssl.min.version': { kind: choice(['TLSv1.2', 'TLSv1.3']), default: 'TLSv1.2', doc: 'Oldest accepted TLS version.' },
  'ssl.handshake.timeout.ms': {
    kind: { kind: 'whole', least: 100, most: 600_000, unit: 'ms' },
    default: '10000',
    doc: 'Time that a new connection has to complete the TLS handshake.',
  },
  'ssl.reload.interval.ms': {
    kind: { kind: 'whole', least: 10, most: 86_400_000, unit: 'ms' },
    default: '5000',
    doc: 'Interval between checks for changed certificate, key and CA files.',
  },
  'peer.tls': {
    kind: choice(['off', 'allow', 'prefer', 'require']),
    default: 'off',
    compared: 'access',
    doc:
      'Mutual TLS between nodes. allow and prefer still accept plaintext, for a migration by rolling restarts. ' +
      'A cluster with logins must set it, unless the peer port is on loopback.',
  },
  'peer.ssl.names': {
    kind: list('a list of DNS names'),
    default: NODE_CERTIFICATE_NAME,
    doc: 'A peer certificate must have one of these subject alternative names. A leading `*.` matches one label.',
  },
  'peer.ssl.certificate.location': file('Separate certificate for the peer port. Default: `ssl.certificate.location`.'),
  'peer.ssl.key.location': file('Private key of that certificate. Default: its certificate file.'),
  'peer.ssl.ca.location': file('Separate CAs for peer certificates. Default: `ssl.ca.location`.'),
  'admin.tls': {
    kind: choice(['false', 'allow', 'true']),
    default: 'false',
    compared: 'access',
    doc: 'Serve HTTPS on the admin port. allow serves both HTTP and HTTPS.',
  },
  'admin.ssl.client.auth': {
    kind: choice(CLIENT_AUTH_MODES),
    default: 'none',
    compared: 'access',
    doc: 'Whether the admin port asks for a client certificate.',
  },
} as const satisfies Readonly<Record<string, Setting>>;
