/** The beanstalkd listener on a simulated node: ordering of pipelined commands, timing, ACLs, quotas and connection limits. */
import { expect, it, vi } from 'vitest';
import { BeanstalkClient, putCommand as put } from '../../../chaos/wire/index.ts';
import { ImportAdmin } from '../../../src/client/index.ts';
import { createServer } from '../../../src/protocols/beanstalk/index.ts';
import { tell } from '../../rigs/story.ts';

function story(settings, plot, nodes = 1) {
  return tell({ nodes, settings }, async ({ cluster }) => {
    const { node } = cluster.node(1);
    const [config] = cluster.config(1, ['protocols=beanstalk', 'beanstalk.principal=User:jobs']).protocols;
    await cluster.wait(createServer(node, config).start());
    const { network } = cluster.clientPorts();
    const connect = async () => {
      const client = await cluster.wait(new BeanstalkClient().connect(network, 'node1', config.port));
      await cluster.run(50);
      const lines = [];
      const note = ({ status, words, body }) => {
        const shown = /INSERTED|RESERVED|FOUND/.test(status) ? words.slice(1) : words;
        lines.push([status, ...shown].join(' '), ...(body === null ? [] : [body]));
      };
      /** Resolves to the lines that arrive in that time, without job ids. */
      client.send = async (commands, milliseconds = 300) => {
        for (const command of commands) void client.request(command).then(note);
        await cluster.run(milliseconds);
        return lines.splice(0);
      };
      return client;
    };
    const submit = async (command) => {
      expect(await cluster.wait(node.commands().submit(command, 5000))).toMatchObject({ answer: [{ kind: 'done' }] });
      await cluster.run(50);
    };
    await plot({ cluster, connect, submit });
  });
}

it('pipelined commands see each other, and reservations end with their time to run or their connection', () =>
  story([], async ({ connect }) => {
    const [first, second] = [await connect(), await connect()];
    const puts = ['use a', put('a', { priority: 9, ttr: 3 }), 'use b/', put('b', { priority: 1 })];
    expect(await first.send([...puts, 'watch a', 'watch b/', 'reserve', 'reserve', 'reserve', 'kick 1'], 1000)).toEqual(
      [
        ...['USING a', 'INSERTED', 'USING b/', 'INSERTED', 'WATCHING 2', 'WATCHING 3'],
        ...['RESERVED 1', 'b', 'RESERVED 1', 'a'],
      ],
    );
    expect(await first.send([], 1800)).toEqual(['DEADLINE_SOON', 'KICKED 0']);
    expect((await second.send(['watch a', 'watch b/', 'reserve', 'reserve'], 2000)).slice(2)).toEqual([
      'RESERVED 1',
      'a',
    ]);
    first.destroy();
    expect(await second.send([])).toEqual(['RESERVED 1', 'b']);
  }));

it.each([{}, { 'queue.mode': 'queue' }])('a put to a read-only topic with %o gets DRAINING', (configs) =>
  story([], async ({ cluster, connect }) => {
    await cluster.wait(new ImportAdmin(cluster.client('restore'), 'r').create([{ name: 'a', partitions: 1, configs }]));
    expect(await (await connect()).send(['use a', put('x')], 1000)).toEqual(['USING a', 'DRAINING']);
  }),
);

it('clients have the ACLs and quotas of the configured principal', () =>
  story(['authorizer=true', 'max.connections=1'], async ({ connect, submit }) => {
    const client = await connect();
    expect((await connect()).closed).toBe(true);
    expect(await client.send([put('x'), 'reserve'])).toEqual(['INTERNAL_ERROR', 'INTERNAL_ERROR']);
    const resource = { resourceType: 'topic', name: 'default', pattern: 'literal' };
    const acl = { ...resource, principal: 'User:jobs', host: '*', operation: 'all', permission: 'allow' };
    await submit({ kind: 'create-acls', acls: [acl] });
    expect(await client.send([put('x'), 'reserve'])).toEqual(['INSERTED', 'RESERVED 1', 'x']);

    const changes = [{ key: 'producer_byte_rate', value: 1000 }];
    await submit({
      kind: 'alter-quotas',
      entries: [{ entity: [{ type: 'user', name: 'jobs' }], changes }],
      validateOnly: false,
    });
    const early = await client.send(
      Array.from({ length: 8 }, () => put('x'.repeat(1000))),
      2000,
    );
    expect(early.length).toBeLessThan(6);
    expect([...early, ...(await client.send([], 7000))]).toEqual(Array.from({ length: 8 }, () => 'INSERTED'));
  }));

it('concurrent lists of tubes share their counts, and see the puts before them', () =>
  story(
    [],
    async ({ cluster, connect }) => {
      const [producer, clients] = [await connect(), []];
      while (clients.length < 10) clients.push(await connect());
      await producer.send(['use a', put('x'), 'use b', put('x'), 'use default'], 1000);
      using stats = vi.spyOn(cluster.node(1).node.queues.calls, 'stats');
      const lists = await cluster.wait(Promise.all(clients.map((client) => client.request('list-tubes'))));
      expect(lists.map(({ body }) => body)).toEqual(clients.map(() => '---\n- default\n- a\n- b\n'));
      expect(stats.mock.calls.length).toBeLessThan(clients.length);
      expect((await producer.send(['use a', put('x'), 'stats'])).at(-1)).toContain('current-jobs-ready: 3\n');
    },
    3,
  ));
