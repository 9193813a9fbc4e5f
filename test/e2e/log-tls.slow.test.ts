/** Embedded logs with mutual TLS on real sockets, and `flotilla log status` against them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { nodeRequest, openAuthority, writeCertificate } from '../../src/cli/certificates/security-directory.ts';
import { logStatus } from '../../src/cli/commands/log-status.ts';
import type { LogStatusOptions } from '../../src/cli/commands/log-status.ts';
import { connectLog, openLog } from '../../src/log/index.ts';
import type { Log, LogOptions } from '../../src/log/index.ts';
import { freePorts, nodeRandom } from '../../src/platform/runtime/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'flotilla-log-tls-'));
const file = (name: string): string => join(folder, name);
const tls = { certificate: file('node.pem'), ca: file('ca.crt') };
const member = { tlsCa: tls.ca, tlsCert: tls.certificate };
const logs: Log[] = [];
let addresses: readonly string[];

async function open(id: number, options: Partial<LogOptions>): Promise<Log> {
  const voters = addresses.slice(0, 3).map((address, index) => `${index + 1}@${address}`);
  const log = await openLog({ id, directory: file(`data-${id}`), voters, listen: addresses[id - 1] ?? '', ...options });
  logs.push(log);
  return log;
}

async function status(asked: readonly string[], options: Partial<LogStatusOptions>): Promise<[number, string]> {
  let output = '';
  const code = await logStatus(asked, { output: 'table', timeout: 10_000, ...options }, (text) => (output += text));
  return [code, output];
}

beforeAll(async () => {
  const authority = await openAuthority(folder, 'create');
  await writeCertificate(tls.certificate, authority, nodeRequest([], 1));
  await writeCertificate(file('client.pem'), authority, { commonName: 'client', hosts: ['client.example'], days: 1 });
  await writeCertificate(file('foreign.pem'), await openAuthority(file('other'), 'create'), nodeRequest([], 1));
  addresses = (await freePorts(4, '127.0.0.1', nodeRandom())).map((port) => `127.0.0.1:${port}`);
  await writeCertificate(file('unlisted.pem'), authority, { commonName: 'client2', hosts: [], days: 1 });
  for (const id of [1, 2, 3]) await open(id, { tls: id === 3 ? tls : { ...tls, clients: ['client'] } });
  await Promise.all(logs.map((log) => log.append(Buffer.from('secret'))));
  await vi.waitFor(() => expect(logs.flatMap((log) => log.status().problems)).toEqual([]), 20_000);
});

afterAll(async () => {
  await Promise.all(logs.map((log) => log.close()));
  rmSync(folder, { recursive: true, force: true });
});

describe('with the tls option', () => {
  it('the CLI shows the group to a member certificate, and to nobody else', async () => {
    const [code, table] = await status([addresses.slice(0, 2).join(), `3@${addresses[2]}`], member);
    expect(table).toMatch(
      /^LOG +NODE +ROLE[^]*default +\d +leader[^]*default +3 +127.0.0.1:\d+ +voter +yes[^]*\nhealthy\n$/,
    );
    expect(code).toBe(0);
    const first = addresses.slice(0, 1);
    await expect(status(first, {})).rejects.toThrow('This port requires TLS');
    for (const others of [{}, { tlsCert: file('client.pem') }, { tlsCert: file('foreign.pem') }])
      await expect(status(first, { tlsCa: tls.ca, ...others })).rejects.toMatchObject({ name: 'CliError' });
    await expect(status(first, { ...member, name: 'other' })).rejects.toMatchObject({ exitCode: 65 });
    await expect(status(['nonsense'], member)).rejects.toMatchObject({ exitCode: 64 });
  });

  it('the CLI reports a node that does not answer', async () => {
    const [code, json] = await status(addresses.slice(2), { ...member, output: 'json' });
    const nodes = [
      { error: null, logs: [{ id: 3 }] },
      { error: expect.stringContaining('ECONNREFUSED'), logs: [] },
    ];
    expect([code, JSON.parse(json)]).toMatchObject([10, { healthy: false, nodes }]);
  });

  it.each([
    ['no TLS', {}],
    ['another CA', { tls: { ...tls, certificate: file('foreign.pem') } }],
    [
      'a client certificate',
      { tls: { ...tls, certificate: file('client.pem'), names: ['client.example', 'flotilla-node'] } },
    ],
  ])('a node with %s cannot join', async (_title, options) => {
    const outsider = await open(4, { ...options, timeoutMs: 300 });
    await expect(outsider.append(Buffer.from('x'))).rejects.toMatchObject({ code: 'timeout' });
    expect(outsider.status().logEnd).toBe(0);
    await outsider.close();
  });

  it("a listed client reads and writes, and only a member's certificate trims", async () => {
    const servers = addresses.slice(0, 2);
    const client = await connectLog({ servers, tls: { ...tls, certificate: file('client.pem') } });
    const operator = await connectLog({ servers, tls });
    const offset = await client.append(Buffer.from('remote'));
    expect(await client.get(offset)).toMatchObject({ data: Buffer.from('remote') });
    await expect(client.trim(offset)).rejects.toMatchObject({ code: 'refused', mayHaveCommitted: false });
    await operator.trim(1);
    expect(await client.bounds()).toEqual({ start: 1, last: offset });
    await Promise.all([client.close(), operator.close()]);
  });

  it('other clients are refused, and a client refuses a server that is no member', async () => {
    const refused = (id: number, options: object, timeoutMs = 500): Promise<void> =>
      expect(connectLog({ servers: addresses.slice(id - 1, id), timeoutMs, ...options })).rejects.toThrow(
        timeoutMs === 500 ? /TLS|no response yet/ : /^no server can be used.*not a node certificate/,
      );
    await Promise.all([
      refused(1, {}),
      refused(1, { tls: { ...tls, certificate: file('unlisted.pem') } }),
      refused(1, { tls: { ...tls, certificate: file('foreign.pem') } }),
      refused(3, { tls: { ...tls, certificate: file('client.pem') } }),
      refused(1, { tls: { ...tls, names: ['other'] } }, 30_000),
    ]);
  });

  it('a node with a member certificate joins', async () => {
    const learner = await open(4, { tls });
    await learner.append(Buffer.from('x'));
    await learner.close();
  });

  it.each([
    [{ certificate: tls.certificate }, 'tls.ca must be the path of a file'],
    [{ ...tls, cert: 'x' }, 'tls has no option "cert"'],
    [{ ...tls, key: '-----BEGIN PRIVATE KEY-----' }, /^tls.key must be the path of a file$/],
    [{ ...tls, certificate: file('missing.pem') }, 'missing.pem'],
    [{ ...tls, certificate: file('client.pem') }, 'not a node certificate'],
  ])('wrong files are refused (%#)', async (wrong, message) => {
    await expect(open(4, { tls: wrong as typeof tls })).rejects.toThrow(message);
  });

  it('a second log in the directory cannot do without it', async () => {
    await expect(open(1, { name: 'second' })).rejects.toThrow(/is open in this process with tls .*, not off/);
  });
});
