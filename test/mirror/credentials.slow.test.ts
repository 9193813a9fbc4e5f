/** A mirror logs in to its source, and shows its credentials nowhere. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { present } from '../../raft/index.ts';
import { toFact } from '../../src/cli/log-dump/fact.ts';
import { passwordLogin } from '../../src/client/index.ts';
import { MirrorRig, Side } from './mirror-rig.ts';

const PASSWORD = 'source-secret-1';

function secured(password: string): readonly string[] {
  return [
    'security.protocol=SASL_PLAINTEXT',
    'authorizer=true',
    'super.users=User:admin',
    'bootstrap.user=admin',
    `bootstrap.password=${password}`,
  ];
}

function loggedIn(cluster: SimCluster, password: string): Side {
  const sasl = passwordLogin(cluster.clientPorts().crypto, 'PLAIN', 'admin', password);
  return new Side(cluster, cluster.client('admin', { sasl }));
}

it('keeps the password out of answers, logs and dumps, and forgets it at promotion', async () => {
  const source = new SimCluster({ seed: 1, nodes: 1, settings: secured(PASSWORD) });
  const target = source.neighbor('target', { nodes: 1, settings: secured('target-admin-1') });
  const shown: unknown[] = [];
  target.machine(1).log.listener = (message, fields) => void shown.push(message, fields);
  await source.startAll();
  await target.startAll();
  const rig = new MirrorRig(loggedIn(source, PASSWORD), loggedIn(target, 'target-admin-1'));
  await rig.source.topic('t');
  await rig.source.write('t', ['a']);
  const sasl = { mechanism: 'PLAIN', user: 'admin', password: PASSWORD } as const;
  const refused = await rig.create({ sasl: { ...sasl, password: `${PASSWORD}-wrong` } }).then(() => 'created', String);
  expect(refused).toMatch('SASL_AUTHENTICATION_FAILED');
  await expect(rig.create()).rejects.toThrow('check whether its listener requires TLS or SASL');
  await rig.create({ sasl });
  await rig.wait(rig.mirrors.update(rig.settings({ sasl: { ...sasl, mechanism: 'SCRAM-SHA-512' } })));
  const stored = (): unknown => target.image()?.mirrors.get('m')?.settings;
  expect(stored()).toMatchObject({ sasl: { mechanism: 'SCRAM-SHA-512', password: PASSWORD } });
  shown.push(refused, await rig.caughtUp(), await rig.wait(rig.mirrors.list()), toFact(stored()));
  await rig.promote();
  expect(await rig.target.read('t')).toEqual(['0:a']);
  const text = JSON.stringify([shown, stored()]);
  expect(text).toMatch(/create mirror m.*SASL_PLAINTEXT/);
  expect(text).not.toContain(PASSWORD);
});

it("reads a secret from the node's disk at each login, and stores only its name", async () => {
  const source = new SimCluster({ seed: 1, nodes: 1, settings: secured(PASSWORD) });
  const target = source.neighbor('target', { nodes: 1, settings: ['mirror.secrets.dir=/secrets'] });
  await source.startAll();
  await target.startAll();
  const rig = new MirrorRig(loggedIn(source, PASSWORD), new Side(target));
  const { disk } = present(target.node(1), 'the node').node.options.ports;
  const store = async (password: string, bootstrap = source.bootstrap().join()): Promise<void> => {
    await disk.removeTree('/secrets');
    await disk.makeDirectory('/secrets/old');
    for (const [name, text] of Object.entries({ password, bootstrap })) {
      const file = await disk.open(`/secrets/old/${name}`, 'create');
      await file.write([Buffer.from(text)], 0);
      await file.close();
    }
  };
  await rig.source.topic('t');
  await rig.source.write('t', ['a']);
  const login = { sasl: { mechanism: 'PLAIN', user: 'admin' }, secret: 'old' } as const;
  await expect(rig.create(login)).rejects.toThrow('node 1 cannot use secret old: cannot read /secrets/old/');
  for (const secret of ['..', '../old', ''])
    await expect(rig.create({ ...login, secret })).rejects.toThrow("a secret's name");
  await expect(rig.create({ secret: 'old' })).rejects.toThrow('needs a SASL user or TLS');
  await expect(rig.create({ ...login, sasl: { ...login.sasl, password: 'p' } })).rejects.toThrow('cannot be combined');
  await rig.wait(store(PASSWORD, 'other:9092'));
  await expect(rig.create(login)).rejects.toThrow('its bootstrap file does not list');
  await rig.wait(store(`\uFEFF${PASSWORD}\r\n`, `\uFEFF${source.bootstrap().join()}\r\nother:9092, third:9092\r\n`));
  await rig.create(login);
  expect(await rig.caughtUp()).toMatchObject({ secret: 'old' });
  expect(JSON.stringify(target.image()?.mirrors.get('m'))).not.toContain(PASSWORD);

  await rig.wait(store('two\nlines'));
  await rig.wait(rig.mirrors.resume('m'));
  await rig.until(({ topics }) => /must hold one line/.test(topics[0]?.partitions[0]?.error ?? ''));
  await rig.source.write('t', ['b']);
  await rig.wait(store(PASSWORD));
  await rig.caughtUp();
  expect(await rig.target.read('t')).toEqual(['0:a', '1:b']);
});
