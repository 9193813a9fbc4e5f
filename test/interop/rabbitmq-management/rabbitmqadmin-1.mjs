/** rabbitmqadmin 1, the Python script that RABBITMQADMIN names. Outcomes are exit codes and output. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectTo, execute, management, pick, runInVhosts, until } from './calls.mjs';

// A version manager's shim would double the time of each command.
const python = (await execute('python3', ['-c', 'import sys; print(sys.executable)'])).stdout.trim();

/** Arguments are separated by spaces. */
async function admin(vhost, line) {
  const options = ['-H', management.hostname, '-P', management.port, '-V', vhost, '-f', 'raw_json'];
  const { code, stdout, stderr } = await execute(python, [process.env.RABBITMQADMIN, ...options, ...line.split(' ')]);
  if (code !== 0) return [code, stderr.trim()];
  return /^[[{]/.test(stdout) ? JSON.parse(stdout) : stdout.trim();
}

async function each(vhost, ...lines) {
  const outcomes = [];
  for (const line of lines) outcomes.push(await admin(vhost, line));
  return outcomes;
}

const listWhen = (vhost, line, isReady) =>
  until(async () => {
    const items = await admin(vhost, line);
    return items.some(isReady) && items.filter(isReady);
  });

await runInVhosts({
  topology: (vhost) =>
    each(
      vhost,
      'declare exchange name=events type=topic',
      'declare queue name=audit queue_type=quorum arguments={"x-max-length":10}',
      'declare binding source=events destination=audit routing_key=order.*',
      'list queues name type durable auto_delete arguments',
      'list bindings source destination routing_key properties_key',
      'delete binding source=events destination_type=queue destination=audit properties_key=order.%2A',
      'delete exchange name=events',
      'delete queue name=audit',
      'list bindings',
    ),
  'built-in exchanges': async (vhost) => (await admin(vhost, 'list exchanges name type')).map(({ name }) => name),
  messages: async (vhost) => [
    ...(await each(
      vhost,
      'declare queue name=work',
      'publish routing_key=work payload=one properties={"content_type":"text/plain","delivery_mode":2,"headers":{"n":1}}',
      'publish routing_key=work payload=/w== payload_encoding=base64 properties={"delivery_mode":2}',
      'publish routing_key=nowhere payload=lost',
    )),
    await listWhen(vhost, 'list queues name messages', ({ messages }) => messages === 2),
    ...(await each(
      vhost,
      'get queue=work count=5',
      'get queue=work ackmode=ack_requeue_false',
      'purge queue name=work',
      'get queue=work',
    )),
  ],
  policies: (vhost) =>
    each(
      vhost,
      'declare policy name=ttl pattern=^work definition={"message-ttl":60000} apply-to=queues priority=2',
      'declare operator_policy name=cap pattern=.* definition={"max-length":5} apply-to=queues',
      'list policies',
      'list operator_policies',
      'delete policy name=ttl',
      'delete operator_policy name=cap',
    ),
  limits: (vhost) =>
    each(
      vhost,
      `declare vhost_limit vhost=${vhost} name=max-queues value=3`,
      'list vhost_limits',
      `delete vhost_limit vhost=${vhost} name=max-queues`,
    ),
  users: async (name) => [
    await admin(name, `declare user name=${name} password=secret tags=management`),
    await admin(name, `declare permission vhost=${name} user=${name} configure=^app-.* write=.* read=.*`),
    await listWhen(name, 'list users name tags', (user) => user.name === name),
    await listWhen(name, 'list permissions', ({ user }) => user === name),
    ...(await each(name, `delete permission vhost=${name} user=${name}`, `delete user name=${name}`)),
  ],
  connections: async (vhost) => {
    const connection = await connectTo(vhost);
    const closed = new Promise((resolve) => connection.on('close', ({ code }) => resolve(code)));
    const channel = await connection.createChannel();
    await channel.assertQueue('work');
    await channel.prefetch(7);
    await channel.consume('work', () => undefined, { consumerTag: 'worker' });
    const [{ name, ...fields }] = await listWhen(
      vhost,
      'list connections name vhost user channels',
      (item) => item.vhost === vhost && item.channels,
    );
    const channels = await listWhen(
      vhost,
      'list channels vhost user number consumer_count',
      (item) => item.vhost === vhost && item.consumer_count,
    );
    const consumers = await listWhen(
      vhost,
      'list consumers consumer_tag prefetch_count ack_required queue',
      ({ queue }) => queue.vhost === vhost,
    );
    await execute(python, [
      process.env.RABBITMQADMIN,
      '-H',
      management.hostname,
      '-P',
      management.port,
      'close',
      'connection',
      `name=${name}`,
    ]);
    return [fields, channels, consumers, await closed];
  },
  cluster: async (vhost) => {
    const [[overview], [node], vhosts] = await each(vhost, 'show overview', 'list nodes', 'list vhosts');
    const types = [
      overview.rabbitmq_version,
      overview.cluster_name,
      overview.object_totals.queues,
      node.name,
      node.mem_used,
    ];
    return [types.map((value) => typeof value), pick(node, 'type'), vhosts.some(({ name }) => name === vhost)];
  },
  'export and import': async (vhost) => {
    const directory = mkdtempSync(join(tmpdir(), 'rabbitmqadmin-'));
    const file = join(directory, 'definitions.json');
    await each(
      vhost,
      'declare queue name=work queue_type=quorum',
      'declare binding source=amq.direct destination=work routing_key=a',
    );
    await each(vhost, `export ${file}`, 'delete queue name=work', `import ${file}`);
    rmSync(directory, { recursive: true });
    return each(vhost, 'list queues name type', 'list bindings source destination routing_key');
  },
  mistakes: (vhost) =>
    each(
      vhost,
      'delete queue name=missing',
      'get queue=missing',
      'publish exchange=missing routing_key=a payload=b',
      'declare binding source=amq.direct destination=missing',
      'declare exchange name=amq.direct type=topic',
      '-p wrong list queues',
    ),
});
