/** rabbitmqadmin 2, the program that RABBITMQADMIN names. It decodes responses strictly, so exit code 0 says much. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { last } from '../amqp/steps.mjs';
import { api, connectTo, execute, management, runInVhosts, until } from './calls.mjs';

/** Arguments are separated by spaces. Returns the exit code and the lines of the output. */
async function admin(vhost, line) {
  const options = ['--non-interactive', '-H', management.hostname, '-P', management.port, '-V', vhost];
  const { code, stdout, stderr } = await execute(process.env.RABBITMQADMIN, [...options, ...line.split(' ')]);
  if (code !== 0) console.error(`${line}: ${stderr}`);
  return [code, ...stdout.split('\n').flatMap((text) => text.replaceAll(/\s+/g, ' ').trim() || [])];
}

async function each(vhost, ...lines) {
  const outcomes = {};
  for (const line of lines) outcomes[line] = await admin(vhost, line);
  return outcomes;
}

/** For output that depends on the server. */
async function exitCodes(vhost, ...lines) {
  return Object.fromEntries(Object.entries(await each(vhost, ...lines)).map(([line, [code]]) => [line, code]));
}

/** The exit code, once the output mentions the virtual host. */
async function mentions(vhost, line) {
  const [code] = await until(async () => {
    const outcome = await admin(vhost, line);
    return (outcome[0] !== 0 || outcome.join('').includes(vhost)) && outcome;
  });
  return code;
}

await runInVhosts({
  cluster: (vhost) =>
    exitCodes(
      vhost,
      'show overview',
      'show churn',
      'nodes list',
      'vhosts list',
      'feature_flags list',
      'feature_flags enable_all',
    ),
  'deprecated features': (vhost) => exitCodes(vhost, 'deprecated_features list', 'deprecated_features list_used'),
  'health checks': (vhost) =>
    exitCodes(
      vhost,
      'health_check local_alarms',
      'health_check cluster_wide_alarms',
      'health_check node_is_quorum_critical',
      'health_check protocol_listener --protocol amqp',
      'health_check protocol_listener --protocol mqtt',
      'health_check port_listener --port 1',
    ),
  'virtual hosts': async (vhost) => [
    await admin(vhost, `vhosts declare --name ${vhost} --default-queue-type quorum --description orders`),
    await (await (await connectTo(vhost)).createChannel()).assertQueue('work'),
    await admin(vhost, 'queues list --columns name,queue_type'),
    await exitCodes(
      vhost,
      `vhosts delete --name ${vhost}-missing`,
      `vhosts delete --name ${vhost}-missing --idempotently`,
    ),
  ],
  topology: (vhost) =>
    each(
      vhost,
      'exchanges declare --name events --type topic --durable true',
      'queues declare --name audit --type quorum --durable true',
      'queues declare --name work --type classic --durable true',
      'streams declare --name log --expiration 7D',
      'bindings declare --source events --destination-type queue --destination audit --routing-key order.*',
      'queues list --columns name,queue_type,durable',
      'queues show --name audit --columns name,queue_type',
      'bindings list',
      'bindings delete --source events --destination-type queue --destination audit --routing-key order.*',
      'exchanges delete --name events',
      'queues delete --name audit',
      'streams delete --name log',
      'queues delete --name missing',
      'queues delete --name missing --idempotently',
    ),
  exchanges: (vhost) => mentions(vhost, 'exchanges list'),
  messages: (vhost) =>
    each(
      vhost,
      'queues declare --name work --type classic --durable true',
      'publish message --routing-key work --payload one --properties {"delivery_mode":2}',
      'publish message --routing-key work --payload two',
      'publish message --routing-key nowhere --payload lost',
      'get messages --queue work --ack-mode ack_requeue_false',
      'queues purge --name work',
      'get messages --queue work',
    ),
  policies: (vhost) =>
    each(
      vhost,
      'policies declare --name ttl --pattern ^work --apply-to queues --priority 2 --definition {"message-ttl":60000}',
      'policies patch --name ttl --definition {"max-length":5}',
      'policies list_matching_object --name work.eu --type queues',
      'policies delete_definition_keys --name ttl --definition-keys message-ttl',
      'policies list_in',
      'policies delete --name ttl',
      'operator_policies declare --name cap --pattern .* --apply-to queues --priority 1 --definition {"max-length":9}',
      'operator_policies list_in',
      'operator_policies delete --name cap',
    ),
  'limits and parameters': async (name) => [
    await each(
      name,
      'vhost_limits declare --name max-queues --value 3',
      'vhost_limits list',
      'vhost_limits delete --name max-queues',
    ),
    await admin(name, `global_parameters set --name ${name} --value {"a":1}`),
    await mentions(name, 'global_parameters list'),
    await exitCodes(name, `global_parameters clear --name ${name}`, 'parameters list_all'),
  ],
  users: async (name) => [
    await admin(name, `users declare --name ${name} --password secret --tags management`),
    await admin(name, `permissions declare --username ${name} --configure ^app-.* --write .* --read .*`),
    await admin(name, `user_limits declare --username ${name} --name max-connections --value 2`),
    await admin(name, `user_limits list --username ${name}`),
    await mentions(name, 'users list'),
    await mentions(name, 'permissions list'),
    Boolean(await connectTo(name, `${name}:secret`)),
    await exitCodes(
      name,
      `user_limits delete --username ${name} --name max-connections`,
      `permissions delete --username ${name}`,
    ),
    await admin(name, `users delete --name ${name}`),
  ],
  connections: async (vhost) => {
    const connection = await connectTo(vhost);
    const closed = new Promise((resolve) => connection.on('close', ({ code }) => resolve(code)));
    const channel = await connection.createChannel();
    await channel.assertQueue('work');
    await channel.consume('work', () => undefined);
    const listed = [];
    for (const line of ['channels list', 'list consumers', 'connections list_of_user --username guest'])
      listed.push(await mentions(vhost, line));
    const [{ port }] = await until(async () =>
      (await api('GET', `vhosts/${vhost}/connections`)).body.filter((item) => item.port),
    );
    const codes = await exitCodes(vhost, 'connections list', 'connections close_of_user --username guest');
    return [listed, last.endsWith(`:${port}`), codes, await closed];
  },
  definitions: async (vhost) => {
    const directory = mkdtempSync(join(tmpdir(), 'rabbitmqadmin-'));
    const [all, one] = [join(directory, 'all.json'), join(directory, 'one.json')];
    await admin(vhost, 'queues declare --name work --type quorum --durable true');
    const exports = [
      `export --file ${all} --transformations exclude_users,exclude_permissions`,
      `export_from_vhost --file ${one}`,
    ];
    const outcomes = Object.values(await exitCodes(vhost, ...exports.map((line) => `definitions ${line}`)));
    for (const line of [`import --file ${all}`, `import_into_vhost --file ${one}`]) {
      await admin(vhost, 'queues delete --name work');
      outcomes.push(
        await admin(vhost, `definitions ${line}`),
        await admin(vhost, 'queues list --columns name,queue_type'),
      );
    }
    rmSync(directory, { recursive: true });
    return outcomes;
  },
});
