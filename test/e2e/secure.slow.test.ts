/** TLS between the CLI, a stock client and real nodes. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { expect, it } from 'vitest';
import { readLocalCluster } from '../../src/cli/local-cluster.ts';
import { securityNotes, writeSecurityFiles } from '../../src/cli/up/secure-cluster.ts';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';
import { connectOpenWire } from './openwire-client.ts';
import { localDirectory, withCluster } from './with-cluster.ts';

it('up --secure serves the local CLI and a stock client, and refuses others', () =>
  withCluster({ nodes: 2, secure: true, protocols: 'openwire' }, async (cluster) => {
    const { caFile, passwordFile } = cluster.security;
    const password = readFileSync(passwordFile, 'utf8').trim();
    const [directory, environment] = [localDirectory(cluster), { FLOTILLA_SASL_PASSWORD: 'wrong' }];
    const cli = (line, input) => runCommand(line.split(' '), { directory, environment, input });
    expect(await cli('topic create t')).toMatchObject({ code: 0 });
    const sasl = { mechanism: 'scram-sha-512', username: 'admin', password };
    const ssl = { ca: readFileSync(caFile) };
    const producer = new Kafka({
      brokers: cluster.bootstrap,
      ssl,
      sasl,
      connectionTimeout: 20_000,
      logLevel: logLevel.NOTHING,
    }).producer();
    await producer.connect();
    expect(await producer.send({ topic: 't', messages: [{ value: 'a' }] })).toMatchObject([{ errorCode: 0 }]);
    await producer.disconnect();
    const remote = `topic list -b ${cluster.node(1).kafka} --timeout 10000`;
    const commands = ['cluster quorum', 'topic list --sasl-user admin', `${remote} --tls`, remote];
    expect(await Promise.all(commands.map((line) => cli(line)))).toMatchObject([
      { code: 0 },
      { code: 77, stderr: expect.stringContaining('SASL_AUTHENTICATION_FAILED') },
      { code: 77, stderr: expect.stringContaining('--tls-ca') },
      { code: 69, stderr: expect.stringContaining('--tls') },
    ]);
    await until('the refusal is logged', 10_000, () => cluster.log.includes('plaintext on a TLS port'));
    const { openwire } = cluster.node(1);
    const login = { user: 'admin', password };
    await expect((await connectOpenWire(openwire)).logIn(login)).rejects.toMatchObject({ name: 'ConnectionClosed' });
    expect(await (await connectOpenWire(openwire, ssl.ca)).logIn()).toMatch('SecurityException');
    const jms = await connectOpenWire(openwire, ssl.ca);
    const delivery = new Promise((resolve) => (jms.onDispatch = resolve));
    expect(await jms.logIn(login)).toBeNull();
    for (const command of [jms.message('q', 'a'), jms.consumer('q')]) expect(await jms.request(command)).toBeNull();
    expect(await delivery).toMatchObject({ body: 'a' });
    expect(cluster.log + JSON.stringify(cluster.info)).not.toContain(password);
    for (const name of ['ca.key', 'node-1.pem', 'admin.password', 'client.properties'])
      expect(statSync(join(cluster.dataDir, 'security', name)).mode & 0o077).toBe(0);
  }));

it('sets a lost admin password as the manual says', () =>
  withCluster({ nodes: 3, secure: true, faults: false }, async (cluster) => {
    const { passwordFile, librdkafkaProperties } = cluster.security;
    const directory = localDirectory(cluster);
    const cli = (line, environment = {}) => runCommand(line.split(' '), { directory, environment });
    const succeeds = async (line, environment = {}) => expect(await cli(line, environment)).toMatchObject({ code: 0 });
    const rewrite = async () => {
      const notes = securityNotes(cluster.dataDir);
      await writeSecurityFiles(cluster.dataDir, { host: '127.0.0.1', nodes: [] });
      return notes.join();
    };
    rmSync(passwordFile);
    expect(await rewrite()).toContain('is restored from');
    await succeeds('user list');
    for (const file of [passwordFile, librdkafkaProperties]) rmSync(file);
    expect(await rewrite()).toContain('A lost admin password');
    expect(await cli('user list')).toMatchObject({ code: 77 });

    writeFileSync(passwordFile, 'the new password');
    await succeeds('node stop 3');
    await succeeds('node start 3', {
      FLOTILLA_BOOTSTRAP_USER: 'rescue1',
      FLOTILLA_SUPER_USERS: 'User:admin;User:rescue1',
    });
    const as = (user) => `--sasl-user ${user} --sasl-password-file ${passwordFile}`;
    await succeeds(`user update admin --password-file ${passwordFile} ${as('rescue1')}`);
    const status = await cli(`cluster status ${as('rescue1')}`);
    expect(status.stdout).toContain('node 1 denied access');
    expect(status.stdout).not.toContain('unreachable');
    await succeeds(`user delete rescue1 ${as('admin')}`);
    await succeeds('node stop 3');
    await succeeds('node start 3');
    expect(JSON.parse((await cli('user list -o json')).stdout)).toMatchObject([{ name: 'admin' }]);
  }));

it('names the cause when TLS reaches a plaintext port', () =>
  withCluster({ nodes: 1 }, async (cluster) => {
    const ports = `${cluster.node(1).kafka},127.0.0.1:${readLocalCluster(cluster.dataDir).nodes[0].peerPort}`;
    expect(await runCommand(['topic', 'list', '--tls', '-b', ports])).toMatchObject({ code: 69 });
    await until('both ports log it', 10_000, () => cluster.log.split('TLS handshake on a plaintext port').length > 2);
  }));
