/** Time from sending a revocation until every running node refuses the user, before and after the controller is killed. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { present } from '../../raft/index.ts';
import { clientAccess, securityDirectoryOf } from '../../src/cli/certificates/secure-settings.ts';
import { connectionSecurity } from '../../src/cli/connection-security.ts';
import { AdminClient, ClientError } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { encodeAclFilter } from '../../src/cluster/metadata/index.ts';
import { API_TABLE, errorCode } from '../../src/kafka-wire/index.ts';
import { runCommand } from '../../test/e2e/command.ts';
import { until, within } from '../../test/e2e/deadline.ts';
import type { RealCluster } from '../../chaos/testing.ts';
import { localDirectory, withCluster } from '../../test/e2e/with-cluster.ts';
import { connectClient } from '../bench-cluster.ts';
import { createAcls, securityOf } from '../secure.ts';
import type { Workload } from './workload.ts';

const TOPIC = 'orders';
const DEADLINE_MS = 30_000;

const REVOCATIONS: Readonly<Record<string, (admin: KafkaClient, user: string) => Promise<unknown>>> = {
  'ACL removed': (admin, user) => {
    const any = { resourceType: null, name: null, pattern: null, host: null, operation: null, permission: null };
    return admin.any(API_TABLE.deleteAcls.schema, {
      filters: [encodeAclFilter({ ...any, principal: `User:${user}` })],
    });
  },
  'user deleted': (admin, name) =>
    admin.any(API_TABLE.alterUserScramCredentials.schema, {
      deletions: [1, 2].map((mechanism) => ({ name, mechanism })),
      upsertions: [],
    }),
};

async function cli(cluster: RealCluster, line: string): Promise<void> {
  const directory = localDirectory(cluster);
  const { code, stderr } = await runCommand(line.split(' '), { directory });
  if (code !== 0) throw new Error(`flotilla ${line} exited with ${code}: ${stderr}`);
}

async function connectNewUser(cluster: RealCluster, saslUser: string): Promise<KafkaClient> {
  const saslPasswordFile = join(cluster.dataDir, 'user.password');
  writeFileSync(saslPasswordFile, `password of ${saslUser}\n`);
  await cli(cluster, `user create ${saslUser} --password-file ${saslPasswordFile}`);
  await cli(cluster, `acl add --principal ${saslUser} --operation read --topic ${TOPIC}`);
  const tlsCa = clientAccess(securityDirectoryOf(cluster.dataDir)).caFile;
  return connectClient(cluster.bootstrap, {}, await connectionSecurity({ tlsCa, saslUser, saslPasswordFile }));
}

/** A closed connection is no answer: only a denial or a failed login counts as refused. */
async function isRefused(client: KafkaClient, node: number): Promise<boolean> {
  try {
    const request = { topics: [{ name: TOPIC }], allowAutoTopicCreation: false };
    const { topics } = await client.on(node, API_TABLE.metadata.schema, request);
    return topics[0]?.errorCode === errorCode('TOPIC_AUTHORIZATION_FAILED');
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return error.code === 'SASL_AUTHENTICATION_FAILED';
  }
}

async function untilRefused(client: KafkaClient, node: number): Promise<void> {
  while (!(await isRefused(client, node))) await client.sleep(1);
}

async function measure(client: KafkaClient, nodes: readonly number[], revoke: () => Promise<unknown>): Promise<number> {
  await client.refresh([TOPIC]);
  for (const node of nodes)
    await until(`node ${node} admits`, DEADLINE_MS, async () => !(await isRefused(client, node)));
  const started = performance.now();
  await within(
    'the revocation',
    DEADLINE_MS,
    Promise.all([revoke(), ...nodes.map((node) => untilRefused(client, node))]),
  );
  return performance.now() - started;
}

export const revocation: Workload = {
  name: 'revocation',
  about: 'with 10,000 ACLs: from sending a revocation until every node refuses the user',
  run: (flush, figures, { quick }) =>
    withCluster({ settings: { flush }, secure: true }, async (cluster) => {
      const admin = connectClient(cluster.bootstrap, {}, await securityOf(cluster.dataDir));
      const clients: KafkaClient[] = [];
      const rounds = async (when: string, nodes: readonly number[]): Promise<void> => {
        for (const [what, revoke] of Object.entries(REVOCATIONS)) {
          const times: number[] = [];
          while (times.length < (quick ? 2 : 5)) {
            const user = `revoked-${clients.length}`;
            const client = await connectNewUser(cluster, user);
            clients.push(client);
            times.push(await measure(client, nodes, () => revoke(admin, user)));
          }
          figures.add(`${what}, ${when}`, Math.max(...times), 'ms', `worst of ${times.map(Math.round).join(' ')}`);
        }
      };
      try {
        await createAcls(admin);
        await cli(cluster, `topic create ${TOPIC}`);
        const nodes = cluster.nodes.map(({ id }) => id);
        await rounds('all nodes up', nodes);
        const controller = present((await new AdminClient(admin).describeCluster()).controller, 'a controller');
        await cluster.kill(controller);
        await rounds(
          'after failover',
          nodes.filter((node) => node !== controller),
        );
      } finally {
        for (const client of [admin, ...clients]) client.close();
      }
    }),
};
