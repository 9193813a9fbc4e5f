/** The S3 options from the command line to the wire. The proxy resolves no name: it hands every request to the mock bucket. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createAuthority, issueCertificate } from '../../src/platform/runtime/issue.ts';
import { runCommand } from './command.ts';

it.each(['https', 'http'])('reaches a virtual host by %s through a proxy, and asks for encryption', async (scheme) => {
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-s3-'));
  const authority = await createAuthority();
  writeFileSync(join(directory, 'ca.pem'), authority.cert);
  const puts: IncomingMessage[] = [];
  const urlOf = ({ url, headers }: IncomingMessage): URL => new URL(url, `${scheme}://${headers.host}`);
  const bucket: RequestListener = (request, response) => {
    if (request.method === 'PUT') puts.push(request);
    const { pathname, searchParams } = urlOf(request);
    const keys = puts
      .map((each) => urlOf(each).pathname.slice(1))
      .filter((key) => key.startsWith(searchParams.get('prefix')));
    const rows = keys.map(
      (key) => `<Contents><Key>${key}</Key><Size>0</Size><LastModified>2026-01-01</LastModified></Contents>`,
    );
    if (pathname === '/prod/repository.json') response.end('{"format":1,"clusterId":"c","keyId":null}');
    else response.end(pathname === '/' ? `<ListBucketResult>${rows.join('')}</ListBucketResult>` : '');
  };
  const secure = createSecureServer(
    await issueCertificate(authority, { commonName: 's3', hosts: ['bucket.localhost'], days: 1 }),
    bucket,
  );
  const isKnown = ({ headers }: IncomingMessage): boolean =>
    headers['proxy-authorization'] === `Basic ${btoa('ops:p@ss')}`;
  const proxy = createServer((request, response) =>
    isKnown(request) ? bucket(request, response) : response.writeHead(407).end(),
  );
  proxy.on('connect', (request, socket) => {
    if (isKnown(request)) socket.write('HTTP/1.1 200 OK\r\n\r\n', () => secure.emit('connection', socket));
    else socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    proxy.close().closeAllConnections();
    rmSync(directory, { recursive: true });
  });
  const { port } = proxy.address() as AddressInfo;
  const environment = {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'secret',
    AWS_SESSION_TOKEN: '',
    NODE_EXTRA_CA_CERTS: join(directory, 'ca.pem'),
  };
  const prune = (name: string, password: string) => {
    const s3 = `--s3-endpoint ${scheme}://localhost:${port} --s3-addressing virtual --s3-proxy http://ops:${password}@127.0.0.1:${port}`;
    return runCommand(
      `backup prune --from s3://${name}/prod --keep-last 1 ${s3} --s3-sse-kms-key-id alias/backups`.split(' '),
      { environment },
    );
  };

  expect(await prune('bucket', 'p%40ss')).toMatchObject({ code: 0, stderr: '' });
  expect(urlOf(puts[0]).href).toContain(`${scheme}://bucket.localhost:${port}/prod/locks/`);
  expect(puts[0].headers).toMatchObject({
    'x-amz-server-side-encryption': 'aws:kms',
    'x-amz-server-side-encryption-aws-kms-key-id': 'alias/backups',
    authorization: expect.stringMatching(/SignedHeaders=.*content-md5;.*x-amz-server-side-encryption;/),
  });
  expect(await prune('bucket', 'mistyped')).toMatchObject({
    code: 77,
    stderr: expect.not.stringContaining('mistyped'),
  });
  if (scheme === 'http') return;
  expect(isKnown(puts[0])).toBe(false);
  expect(await prune('other', 'p%40ss')).toMatchObject({ code: 78, stderr: expect.stringContaining('altnames') });
});
