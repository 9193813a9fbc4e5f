/** Queues that a client caused without declaring them go away, unless they hold something or anything else relies on them. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { TestCluster } from '../../../chaos/testing.ts';
import { BeanstalkClient, putCommand as put } from '../../../chaos/wire/index.ts';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { ANONYMOUS } from '../../../src/security/index.ts';
import { Backup } from '../../rigs/restore-rig.ts';
import * as stomp from '../../protocols/stomp/stomp-rig.ts';

const CALLER = { principal: ANONYMOUS, host: '127.0.0.1' };

async function start(nodes: number) {
  const simulation = new SimCluster({ nodes, seed: 1, settings: ['protocols=beanstalk'] });
  await simulation.startAll();
  const cluster = new TestCluster(simulation);
  let clients = 0;
  const connect = async (node = 1) => {
    const { network } = simulation.clientPorts(`client-${(clients += 1)}`);
    const client = await cluster.until(new BeanstalkClient().connect(network, `node${node}`, 11_300));
    return (...commands) => cluster.until(Promise.all(commands.map((command) => client.request(command))));
  };
  const ask = await connect();
  const emptyTube = async (tube: string) => {
    const [, { words }] = await ask(`use ${tube}`, put('x'), 'use default');
    await ask(`delete ${words[0]}`);
  };
  const topics = () => [...simulation.image().topicsByName.keys()].sort();
  return { cluster, simulation, node: simulation.node(1).node, connect, ask, emptyTube, topics };
}

it('deletes only the tubes that are empty and that nothing relies on', async () => {
  const { cluster, simulation, node, connect, ask, emptyTube, topics } = await start(3);
  const relied = ['configured', 'declared', 'produced', 'published', 'received', 'target', 'watched'];
  for (const tube of ['gone', ...relied]) await emptyTube(tube);
  await ask('use delayed', put('x', { delay: 9999 }));
  const [, reserved, , buried] = await ask(
    'use reserved',
    put('x', { ttr: 9999 }),
    'use buried',
    put('x'),
    'use default',
  );
  await ask(`reserve-job ${reserved.words[0]}`, `reserve-job ${buried.words[0]}`, `bury ${buried.words[0]} 0`);
  const watcher = await connect((simulation.leader('watched', 0) % 3) + 1);
  await watcher('watch watched');
  const [client, queues] = [cluster.connect(), node.queues.internal];
  await cluster.until(
    Promise.all([
      cluster.admin.alterConfigs({ kind: 'topic', name: 'configured' }, [{ key: 'queue.lock.ms', value: '5' }]),
      client.queue('declared'),
      client.produce('produced', 'x'),
      queues.publish('published', { value: null }),
      queues.receive({ topic: 'received' }, { max: 1, waitMs: 0 }),
      queues.declare('source', { configs: { 'queue.dead.letter.topic': 'target' } }),
    ]),
  );
  for (const topic of ['produced', 'published']) await cluster.until(node.operations.internal.run('purge', { topic }));
  await cluster.advanceTime('1m');
  expect(topics()).toEqual([...relied, 'buried', 'delayed', 'reserved', 'source'].sort());
  await watcher('ignore watched');
  await cluster.advanceTime('1m');
  expect(topics()).not.toContain('watched');
});

it('puts that meet a sealed tube are stored in order in a new one', async () => {
  const { cluster, simulation, node, ask, emptyTube } = await start(1);
  await emptyTube('t');
  const partition = simulation.replica(1, 't', 0);
  simulation.machine(1).clock.advance(60_000);
  await cluster.until(() => node.queueEngine.leader(partition).seal !== null);
  cluster.slowDisk(1, 20);
  const answers = await ask('use t', put('a'), put('b'), put('c'), 'watch t', 'reserve', 'reserve', 'reserve');
  expect(answers.slice(-3).map(({ body }) => body)).toEqual(['a', 'b', 'c']);
  expect(node.image().topicsById.has(partition.id.topicId)).toBe(false);
});

it('a config change saves a tube that is already sealed', async () => {
  const { cluster, simulation, node, ask, emptyTube } = await start(1);
  await emptyTube('t');
  const partition = simulation.replica(1, 't', 0);
  cluster.slowDisk(1, 20);
  simulation.machine(1).clock.advance(60_000);
  await cluster.until(() => node.queueEngine.leader(partition).seal !== null);
  node.queues.keep(partition.id.topicId);
  await cluster.pass(3000);
  expect((await ask('use t', put('a'), 'watch t', 'reserve')).at(-1).body).toBe('a');
  expect(node.image().topicsById.has(partition.id.topicId)).toBe(true);
});

it('a binding makes a tube an ordinary queue in the same step', async () => {
  const { cluster, node, emptyTube } = await start(1);
  await emptyTube('t');
  const session = node.routing.as(CALLER, 'test').connect('/').value.session();
  const binding = { source: 'amq.fanout', destination: 't', destinationType: 'queue', routingKey: '' };
  expect(await cluster.until(session.bind(binding))).toMatchObject({ kind: 'ok' });
  expect(node.image().topicsByName.get('t').configs.has('queue.transient')).toBe(false);
});

it('an empty tube stays until its pause ends', async () => {
  const { cluster, ask, emptyTube, topics } = await start(1);
  await emptyTube('t');
  await ask('use t', 'pause-tube t 3600', 'use default');
  await cluster.advanceTime('59m');
  expect(topics()).toEqual(['t']);
  await cluster.advanceTime('2m');
  expect(topics()).toEqual([]);
});

it("a late delete misses the jobs of later queues that have a deleted tube's number", async () => {
  const { cluster, node, ask, topics } = await start(1);
  // Every topic id gets the same queue number.
  const random = Object.getPrototypeOf(node.options.ports.random);
  const { bytes } = random;
  const draws = vi.spyOn(random, 'bytes').mockImplementation(function (length) {
    return bytes.call(this, length).fill(7, 12, 16);
  });
  onTestFinished(() => draws.mockRestore());
  const oldIds = [];
  for (const isDeclared of [false, false, false, true]) {
    expect(topics()).toEqual([]);
    if (isDeclared) await cluster.until(node.queues.internal.declare('t'));
    const ids = (await ask('use t', put('a'), put('b'), 'use default')).slice(1, 3).map(({ words }) => words[0]);
    for (const id of oldIds) expect((await ask(`delete ${id}`))[0].status).toBe('NOT_FOUND');
    for (const id of ids) expect((await ask(`delete ${id}`))[0].status).toBe('DELETED');
    oldIds.push(...ids);
    await cluster.advanceTime('1m');
  }
  expect(node.image().idBases.size).toBe(1);
  expect([...decodeImage(encodeImage(node.image())).image.idBases]).toEqual([...node.image().idBases]);
});

it('a restore keeps where the ids of deleted tubes ended', async () => {
  const { cluster, simulation, node, emptyTube } = await start(1);
  await emptyTube('t');
  await cluster.advanceTime('1m');
  const bases = [...node.image().idBases];
  expect(bases).toHaveLength(1);
  const backup = await Backup.of({ cluster: simulation });
  const target = await backup.replacement();
  await backup.restore(target);
  expect([...target.cluster.image().idBases]).toEqual(bases);
});

it('a producer group without half messages stops counting after a week', async () => {
  const { cluster, node, topics } = await start(1);
  await cluster.createTopic('t');
  const halves = node.halfMessages.as(CALLER, 'test');
  const prepare = (group: string) => cluster.until(halves.prepare(group, 't', { value: null }));
  await prepare('undecided');
  await cluster.until(halves.decide('done', (await prepare('done')).value, 'commit'));
  for (const step of ['1s', '1m', '6d']) await cluster.advanceTime(step);
  expect(topics()).toContain('__half.done');
  await cluster.advanceTime('1d');
  expect(topics()).toEqual(['__half.undecided', 't']);
  expect(await prepare('done')).toMatchObject({ kind: 'ok' });
});

it("STOMP's limit of temporary destinations leaves out those that are unsubscribed and empty", async () => {
  const client = await (await stomp.start(1)).connect();
  const useOnce = (id: string) => [stomp.subscribe(id), stomp.frameOf('UNSUBSCRIBE', { id })];
  const unread = '/temp-queue/unread';
  await client.send([stomp.send(unread, 'kept'), stomp.subscribe(unread, { ack: 'client' })]);
  await client.send([stomp.frameOf('UNSUBSCRIBE', { id: unread })]);
  const frames = Array.from({ length: 1005 }, (_, index) => useOnce(`/temp-queue/${index}`)).flat();
  expect(stomp.bodies(await client.send([...frames, stomp.subscribe(unread)], 20_000))).toEqual(['kept']);
});
