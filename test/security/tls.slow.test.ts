/** TLS on real loopback sockets: what is refused, with which log line, and what survives a reload. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
// oxlint-disable-next-line no-restricted-imports -- the simulator has no TLS
import { connect as connectTcp } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { createAuthority, issueCertificate } from '../../src/platform/runtime/issue.ts';
import { replaceFile } from '../../src/cli/certificates/security-directory.ts';
import { NodeNetwork } from '../../src/platform/runtime/index.ts';
import { clientSecurity, NodeTls } from '../../src/platform/runtime/node-tls.ts';
import { peerNameMismatch } from '../../src/platform/runtime/tls-names.ts';
import { until } from '../e2e/deadline.ts';

const HOST = '127.0.0.1';
const root = mkdtempSync(join(tmpdir(), 'flotilla-tls-'));
afterAll(() => rmSync(root, { recursive: true }));

const [ca, otherCa] = [await createAuthority(), await createAuthority()];
const issue = (commonName, hosts = [], days = 1, by = ca) => issueCertificate(by, { commonName, hosts, days });
const node = await issue('node', [HOST, 'flotilla-node']);
const alice = await issue('alice');
const expired = await issue('expired', [HOST], -0.01);
const stranger = await issue('alice', [HOST, 'flotilla-node'], 1, otherCa);
const plain = new NodeNetwork(() => undefined);
const client = (identity = {}) => plain.secured(clientSecurity({ ca: ca.cert, ...identity }));
const PEER = { clientAuth: 'required', peerNames: ['flotilla-node'] };

/** An echo server. */
async function serve(change = {}, identity = node, trusted = ca.cert) {
  const directory = mkdtempSync(join(root, 'server-'));
  const pem = join(directory, 'node.pem');
  const files = { certificate: pem, key: pem, ca: join(directory, 'ca.crt'), keyPassword: null };
  writeFileSync(pem, identity.key + identity.cert);
  writeFileSync(files.ca, trusted);
  const [lines, accepted] = [[], []];
  const policy = {
    listener: 'T',
    files,
    clientAuth: 'none',
    minVersion: 'TLSv1.2',
    handshakeTimeoutMs: 60_000,
    reloadIntervalMs: 60_000,
    ...change,
  };
  const tls = new NodeTls(plain, { log: (_level, message, fields) => lines.push({ message, ...fields }) });
  onTestFinished(() => tls.close());
  await tls.load(policy);
  const network = tls.network(policy);
  const listener = await network.listen(HOST, 0, (connection) => {
    accepted.push(connection.certificateSubject);
    return { onData: (chunk) => connection.write([chunk]), onDrain() {}, onClose() {} };
  });
  onTestFinished(() => listener.close());
  const logged = (text) => until(text, 20_000, () => JSON.stringify(lines).includes(text));
  return { port: listener.port, network, files, lines, accepted, logged, tls };
}

it('reports the expiry of the certificate and its CA, ignores an unused root, and follows a renewal', async () => {
  const { tls, files, logged } = await serve({ reloadIntervalMs: 10 }, node, expired.cert + ca.cert);
  const issuedAt = tls.certificates().find(({ file }) => file === files.certificate).validFrom;
  const daysLeft = (path) =>
    Math.round((tls.certificates().find(({ file }) => file === path).validTo - issuedAt) / 86_400_000);
  expect(daysLeft(files.certificate)).toBe(1);
  expect(daysLeft(files.ca)).toBeGreaterThan(365);
  const renewed = await issue('node', [HOST], 90);
  replaceFile(files.certificate, renewed.key + renewed.cert);
  await logged('TLS certificate reloaded');
  expect(daysLeft(files.certificate)).toBe(90);
});

/** Resolves with the echo, or with why there was none. */
function ping(network, { port }) {
  return new Promise((resolve) => {
    const onClose = (_reason, tlsFailure) => resolve(`closed: ${tlsFailure}`);
    const opened = (connection) => {
      connection.write([Buffer.from('ping')]);
      const onData = (chunk) => {
        resolve(String(chunk));
        connection.destroy();
      };
      return { onData, onDrain() {}, onClose };
    };
    network.connect(HOST, port, opened, onClose);
  });
}

const open = ({ port }, options = {}) => connect({ host: HOST, port, ca: ca.cert, ...options });
const closed = (socket) =>
  new Promise((resolve) =>
    socket
      .on('error', () => socket.destroy())
      .on('close', resolve)
      .resume(),
  );

it.each([
  ['plaintext', {}, plain, 'plaintext on a TLS port'],
  ['no certificate', { clientAuth: 'required' }, client(), 'did not return a certificate'],
  ['an expired certificate', { clientAuth: 'required' }, client(expired), 'has expired'],
  ['an untrusted certificate', { clientAuth: 'required' }, client(stranger), 'is not trusted'],
  ['an untrusted optional certificate', { clientAuth: 'requested' }, client(stranger), 'is not trusted'],
  ['a client certificate on the peer port', PEER, client(await issue('flotilla-node')), 'not a node certificate'],
  ['a node of another CA', PEER, client(stranger), 'is not trusted'],
])('refuses %s with one log line', async (_name, policy, network, reason) => {
  const server = await serve(policy);
  for (let retry = 0; retry < 2; retry += 1) expect(await ping(network, server)).toMatch(/^closed/);
  expect(server.accepted).toEqual([]);
  expect(await ping(client(node), server)).toBe('ping');
  expect(server.lines).toMatchObject([
    { reason: expect.stringContaining(reason), remote: expect.stringContaining(HOST) },
  ]);
});

it('a client refuses a server with the wrong host or CA, and a node refuses a server that is no node', async () => {
  const other = await serve({}, await issue('other', ['other.example']));
  expect(await ping(client(), other)).toContain('does not match');
  expect(await ping(client(), await serve({}, stranger))).toContain('unable to verify');
  const peer = await serve(PEER);
  expect(await ping(peer.network, other)).toContain('not a node certificate');
  expect(await ping(peer.network, peer)).toBe('ping');
});

it.each([
  ['TLSv1.2', 'TLSv1.1'],
  ['TLSv1.3', 'TLSv1.2'],
])('with a minimum of %s, refuses %s', async (minVersion, maxVersion) => {
  const server = await serve({ minVersion });
  await closed(open(server, { minVersion: 'TLSv1', maxVersion, ciphers: 'DEFAULT@SECLEVEL=0' }));
  await server.logged('unsupported protocol');
  expect(server.accepted).toEqual([]);
});

it('a name cannot pose as further attributes or alternative names', async () => {
  const server = await serve({ clientAuth: 'requested' });
  for (const name of ['a,CN=admin', 'a\nCN=admin', 'a + CN=admin']) await ping(client(await issue(name)), server);
  await ping(client(), server);
  expect(server.accepted).toEqual([
    { java: 'CN=a\\,CN\\=admin', openssl: 'CN=a\\,CN=admin' },
    { java: 'CN=a\nCN\\=admin', openssl: 'CN=a\\0ACN=admin' },
    { java: 'CN=a \\+ CN\\=admin', openssl: 'CN=a \\+ CN=admin' },
    null,
  ]);
  expect(await ping(client(await issue('a', ['a, DNS:flotilla-node, DNS:b'])), await serve(PEER))).toMatch(/^closed/);
  expect(peerNameMismatch('DNS:A.kafka.svc', ['*.kafka.svc'])).toBeNull();
  expect(peerNameMismatch('DNS:a.b.kafka.svc, DNS:*.svc', ['*.kafka.svc', 'kafka.svc'])).not.toBeNull();
});

it('refuses renegotiation and session resumption', async () => {
  const server = await serve();
  const first = open(server, { maxVersion: 'TLSv1.2' });
  await once(first, 'secureConnect');
  const second = open(server, { maxVersion: 'TLSv1.2', session: first.getSession() });
  await once(second, 'secureConnect');
  expect(second.isSessionReused()).toBe(false);
  second.destroy();
  const outcome = await new Promise((resolve) => first.on('error', resolve).resume().renegotiate({}, resolve));
  first.destroy();
  expect(String(outcome)).toContain('no renegotiation');
});

it.each([[[]], [[22, 3, 1, 16, 0, 1]]])('times out a handshake that stops after %j', async (bytes) => {
  const server = await serve({ handshakeTimeoutMs: 50 });
  const socket = connectTcp(server.port, HOST);
  socket.write(Buffer.from(bytes));
  await closed(socket);
  expect(server.lines).toMatchObject([{ reason: 'handshake timed out after 50 ms' }]);
});

it('serves plaintext and TLS on one port during a migration', async () => {
  const server = await serve({ ...PEER, acceptsPlaintext: true, dialsPlaintext: true });
  expect([await ping(server.network, server), await ping(client(node), server)]).toEqual(['ping', 'ping']);
  expect(server.accepted).toEqual([null, 'CN=node']);
});

it('reloads under load, and keeps the old certificate while the new one is invalid', async () => {
  const server = await serve({ reloadIntervalMs: 10, clientAuth: 'required' });
  const lasting = open(server, alice);
  await once(lasting, 'secureConnect');
  const replace = async (text, expected) => {
    replaceFile(server.files.key, text);
    do expect(await ping(client(alice), server)).toBe('ping');
    while (!JSON.stringify(server.lines).includes(expected));
  };
  await replace(alice.key + node.cert, 'does not match');
  await replace(expired.key + expired.cert, 'expired on');
  const renewed = await issue('renewed', [HOST]);
  await replace(renewed.key + renewed.cert, 'reloaded');
  server.lines.length = 0;
  replaceFile(server.files.ca, otherCa.cert);
  await server.logged('reloaded');
  expect(await ping(client(alice), server)).toMatch(/^closed/);
  for (const [socket, name] of [
    [lasting, 'node'],
    [open(server, stranger), 'renewed'],
  ]) {
    socket.write('open');
    expect(String(await once(socket, 'data'))).toBe('open');
    expect(socket.getPeerCertificate().subject.CN).toBe(name);
    socket.destroy();
  }
});

it.each([
  ['expired on', {}, expired, ca.cert],
  ['has no PEM private key', {}, { ...node, key: '' }, ca.cert],
  ['is not a node certificate', PEER, alice, ca.cert],
  ['is not a list of PEM certificates', {}, node, ca.cert + otherCa.cert.slice(0, 200)],
])('does not start with a file that %s', async (problem, policy, identity, trusted) => {
  await expect(serve(policy, identity, trusted)).rejects.toThrow(problem);
});
