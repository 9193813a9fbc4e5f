/** A token of the largest size, with no `kid`, on each port of a real node that takes tokens. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { pathToFileURL } from 'node:url';
import amqp from 'amqplib';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { Kafka } from 'kafkajs';
import { expect, it, onTestFinished } from 'vitest';
import { TOKEN_BYTES_MAX } from '../../src/platform/ports/index.ts';
import { withCluster } from './with-cluster.ts';

it('accepts the largest token on every port', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tokens-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const pairs = [await generateKeyPair('ES256'), await generateKeyPair('ES256')];
  const file = join(directory, 'keys.json');
  writeFileSync(file, JSON.stringify({ keys: await Promise.all(pairs.map(({ publicKey }) => exportJWK(publicKey))) }));
  const token = await new SignJWT({ sub: 'admin', groups: 'g'.repeat(TOKEN_BYTES_MAX * 0.75 - 130) })
    .setExpirationTime('1h')
    .setProtectedHeader({ alg: 'ES256' })
    .sign(pairs[1].privateKey);
  expect(TOKEN_BYTES_MAX - token.length).toBeLessThan(20);
  const settings = { 'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(file).href };
  await withCluster(
    { nodes: 1, secure: true, protocols: 'amqp,stomp,schema-registry,rabbitmq-management', settings },
    async (cluster) => {
      const [node] = cluster.nodes;
      const ca = readFileSync(cluster.security.caFile, 'utf8');
      const at = (address: string) => ({ host: '127.0.0.1', port: Number(address.split(':').at(-1)), ca });

      const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) } as const;
      const admin = new Kafka({ brokers: [node.kafka], ssl: { ca }, sasl, logLevel: 0 }).admin();
      await admin.connect();
      await admin.disconnect();

      for (const [address, path] of [
        [node.admin, '/v1/status'],
        [node.schemaRegistry, '/subjects'],
        [node.management, '/api/whoami'],
      ]) {
        const request = get({ ...at(address), path, headers: { authorization: `Bearer ${token}` } });
        const [response] = await once(request, 'response');
        expect(response.resume().statusCode, path).toBe(200);
      }

      const credentials = amqp.credentials.plain('', token);
      await (await amqp.connect(`amqps://127.0.0.1:${at(node.amqp).port}`, { ca, credentials })).close();

      const stomp = connectTls(at(node.stomp));
      stomp.write(`CONNECT\naccept-version:1.2\nhost:/\npasscode:${token}\n\n\0`);
      expect(String(await once(stomp, 'data'))).toMatch(/^CONNECTED/);
      stomp.destroy();
    },
  );
});
