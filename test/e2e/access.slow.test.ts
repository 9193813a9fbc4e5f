/** `flotilla user` and `flotilla acl` against a real node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runCommand } from './command.ts';
import { localDirectory, withCluster } from './with-cluster.ts';

it('manages users and ACLs, and exits with 77 when denied', () =>
  withCluster({ nodes: 1, secure: true }, async (cluster) => {
    const directory = localDirectory(cluster);
    const file = join(cluster.dataDir, 'alice.txt');
    const alice = `--sasl-user alice --sasl-password-file ${file}`;
    writeFileSync(file, 's3cret\n');
    const check = (...cases) =>
      Promise.all(
        cases.map(async ([line, code, text]) => {
          const result = await runCommand(line.split(' '), { directory, input: 'record\n' });
          expect([result.code, result.stdout + result.stderr], line).toEqual([code, expect.stringContaining(text)]);
        }),
      );
    await check(
      [`user create alice --password-file ${file}`, 0, 'created user alice'],
      ['acl add --principal alice --operation Create,write --topic shop. --prefixed', 0, 'added 2 ACLs'],
      ['acl add --principal alice --operation read --topic shop*', 64, '--prefixed'],
    );
    await check(
      [`topic create shop.a ${alice}`, 0, 'shop.a'],
      [`consume other ${alice}`, 77, 'TOPIC_AUTHORIZATION_FAILED'],
      [
        'acl check --principal alice --operation read,write --topic shop.a',
        77,
        'allow User:alice write on topic prefix "shop."',
      ],
      ['user create alice', 65, 'already exists'],
    );
    await check([`produce shop.a ${alice}`, 0, '1 record']);
    await check([`consume shop.a ${alice}`, 77, 'TOPIC_AUTHORIZATION_FAILED']);
    await check(['acl remove --principal alice', 0, 'removed 2 ACLs'], ['user delete alice', 0, 'deleted']);
    await check([`topic list ${alice}`, 77, 'SASL_AUTHENTICATION_FAILED']);
  }));
