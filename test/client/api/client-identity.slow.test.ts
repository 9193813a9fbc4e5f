/** A client whose addresses, topic names and offsets come to mean something else. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { deduplicate } from '../../../src/client/api/deduplicate.ts';
import { AdminClient, MOVE_AFTER_MS, openClient, passwordLogin } from '../../../src/client/index.ts';
import { Backup } from '../../rigs/restore-rig.ts';

const ANY = { movesToAnyCluster: true };

function application(cluster: SimCluster, options = {}, name = 'app') {
  const errors = [];
  const kafka = cluster.client(name, { checksCluster: true, strictTimeouts: true, callTimeoutMs: 10_000, ...options });
  const client = openClient(kafka, (error) => errors.push(error));
  const moves = () => errors.filter(({ code }) => code === 'INCONSISTENT_CLUSTER_ID');
  return { kafka, client, errors, moves };
}

async function started(nodes = 1) {
  const cluster = new SimCluster({ seed: 'identity', nodes });
  await cluster.startAll();
  return cluster;
}

/** Both have the queue `jobs`. */
async function twoClusters(nodes = 1) {
  const own = await started(nodes);
  const other = own.neighbor('other', { nodes: 1 });
  await other.startAll();
  const theirs = await own.wait(application(other).client.queue('jobs'));
  const resolve = (node: number, to = other.machine(1)) =>
    own.world.network.resolve(own.clientMachine('app'), own.host(node), to);
  return { own, other, theirs, resolve };
}

/** A new cluster at the same addresses. */
async function replace(cluster: SimCluster) {
  for (const node of cluster.numbers()) {
    cluster.kill(node);
    cluster.machine(node).wipe();
  }
  await cluster.startAll();
}

const failureOf = (call: Promise<unknown>) =>
  call.then(
    () => expect.unreachable('it succeeded'),
    (error) => error,
  );

it('neither sends to nor takes from another cluster under a stale name', async () => {
  const { own, theirs, resolve } = await twoClusters(3);
  await own.wait(theirs.send('theirs'));
  const { client, moves } = application(own);
  const queue = await own.wait(client.queue('jobs'));
  const handled = [];
  queue.work((job) => void handled.push(job.text()));
  await own.wait(queue.send('before'));
  const leader = own.leader('jobs', 0);
  resolve(leader);
  own.kill(leader);
  own.launch(leader);
  await own.wait(queue.send('during'));
  await own.run(MOVE_AFTER_MS + 20_000);
  expect([handled, moves()]).toEqual([['before', 'during'], []]);
  expect(await own.wait(theirs.counts())).toMatchObject({ ready: 1, acquired: 0 });
});

it('waits five minutes for its own cluster, and starts over when that responds', async () => {
  const { own, other, theirs, resolve } = await twoClusters();
  const { client, kafka, moves } = application(own, ANY);
  const queue = await own.wait(client.queue('jobs'));
  const lose = async () => {
    resolve(1);
    own.world.network.cut(own.machine(1), own.clientMachine('app'), 'reset', 0, null);
    const error = await own.wait(failureOf(queue.send('lost')));
    expect(error.message).toContain(`node1:9092 is now cluster ${other.image().clusterId}`);
    await own.run(MOVE_AFTER_MS - 30_000);
    expect(moves()).toEqual([]);
  };
  await lose();
  resolve(1, own.machine(1));
  await own.run(10_000);
  await lose();
  await own.run(30_000);
  expect([moves().length, kafka.metadata.clusterId]).toEqual([1, other.image().clusterId]);
  await own.wait(queue.send('moved'));
  expect((await own.wait(theirs.peek())).map((job) => job.text())).toEqual(['moved']);
});

it('returns to a restarted node that listed no brokers, although its bootstrap address leads elsewhere', async () => {
  const { own, other } = await twoClusters();
  const enter = (cluster: SimCluster) =>
    own.world.network.resolve(own.clientMachine('app'), 'entry', cluster.machine(1));
  const { client, kafka, moves } = application(own, { bootstrap: [{ host: 'entry', port: 9092 }] });
  enter(own);
  await own.wait(client.produce('t', 'before'));
  enter(other);
  own.kill(1);
  await own.wait(failureOf(client.listTopics()));
  own.launch(1);
  for (let attempt = 0; kafka.metadata.brokers.size > 0; attempt += 1) {
    expect(attempt).toBeLessThan(1000);
    await own.wait(Promise.allSettled([kafka.refresh([])]));
  }
  await own.run(10_000);
  expect(await own.wait(client.listTopics())).toMatchObject([{ name: 't' }]);
  expect(moves()).toEqual([]);
});

it('continues at a node that its latest metadata left out, if all other addresses lead elsewhere', async () => {
  const { own, resolve } = await twoClusters(3);
  const { client, kafka, moves } = application(own, { bootstrap: [{ host: own.host(1), port: 9092 }] });
  await own.wait(client.createTopic('t'));
  own.kill(2);
  await own.run(15_000);
  expect([...(await own.wait(kafka.refresh([]))).brokers.keys()]).toEqual([1, 3]);
  own.launch(2);
  await own.run(10_000);
  for (const node of [1, 3]) {
    resolve(node);
    own.world.network.cut(own.machine(node), own.clientMachine('app'), 'reset', 0, null);
  }
  expect(await own.wait(client.listTopics())).toMatchObject([{ name: 't' }]);
  expect(moves()).toEqual([]);
});

it('outlasts a refused login at a stale name, but not at its own cluster', async () => {
  const secured = (password: string) => [
    'security.protocol=SASL_PLAINTEXT',
    'bootstrap.user=admin',
    `bootstrap.password=${password}`,
  ];
  const own = new SimCluster({ seed: 'identity', nodes: 3, settings: secured('own-s3cret') });
  const other = own.neighbor('other', { nodes: 1, settings: secured('other-s3cret') });
  await own.startAll();
  await other.startAll();
  let login = passwordLogin(own.clientPorts('crypto').crypto, 'PLAIN', 'admin', 'own-s3cret');
  const { client } = application(own, {
    sasl: { mechanism: 'PLAIN', authenticate: (send) => login.authenticate(send) },
  });
  const queue = await own.wait(client.queue('jobs'));
  const leader = own.leader('jobs', 0);
  own.world.network.resolve(own.clientMachine('app'), own.host(leader), other.machine(1));
  own.kill(leader);
  await own.wait(queue.send('job'));
  await own.run(2000);
  login = passwordLogin(own.clientPorts('crypto2').crypto, 'PLAIN', 'admin', 'wrong');
  expect((await own.wait(failureOf(client.produce('t', 'record')))).code).toBe('SASL_AUTHENTICATION_FAILED');
});

it('does not take an entry of its bootstrap list for a node of its cluster', async () => {
  const { own, theirs } = await twoClusters();
  const bootstrap = ['node1', 'other1'].map((host) => ({ host, port: 9092 }));
  const { client, moves } = application(own, { bootstrap });
  const queue = await own.wait(client.queue('jobs'));
  own.kill(1);
  await own.wait(failureOf(queue.send('lost')));
  expect([moves(), (await own.wait(theirs.counts())).ready]).toEqual([[], 0]);
});

it('moves at once to a new cluster at its addresses, with new producer ids and without its locks', async () => {
  const cluster = await started();
  const { client, moves } = application(cluster, ANY);
  const queue = await cluster.wait(client.queue('jobs'));
  await cluster.wait(queue.sendBulk([{ value: 'held' }, { value: 'running' }]));
  await cluster.wait(client.atomically((tx) => tx.send(queue, 'waiting')));
  const [held] = await cluster.wait(queue.receive({ wait: 1000 }));
  const [handled, signals] = [[], []];
  queue.work(async (job) => {
    handled.push(job.text());
    signals.push(job.signal);
    if (job.text() === 'running') await new Promise((resolve) => job.signal.addEventListener('abort', resolve));
  });
  await cluster.until(() => handled.length === 1, 5000, 'the first job');
  await replace(cluster);
  // They get the producer ids that the first client had.
  const second = application(cluster, {}, 'second').client;
  const again = await cluster.wait(second.queue('jobs'));
  await cluster.wait(again.sendBulk([{ value: 'a' }, { value: 'b' }, { value: 'c' }]));
  await cluster.wait(second.atomically((tx) => tx.send(again, 'd')));
  await cluster.wait(queue.send('e'));
  await cluster.wait(client.atomically((tx) => tx.send(queue, 'f')));
  await cluster.until(() => handled.length === 7, 5000, 'the new jobs');
  expect(handled).toEqual(['running', 'a', 'b', 'c', 'd', 'e', 'f']);
  expect([moves().length, signals[0].reason.kind]).toEqual([1, 'lock-lost']);
  const commit = await cluster.wait(failureOf(client.atomically((tx) => tx.ack(held))));
  expect([commit.outcome, commit.message]).toEqual(['aborted', expect.stringContaining('moved to another cluster')]);
});

it('does not blame the former cluster for a send that times out after a move', async () => {
  const cluster = await started();
  const { client, moves } = application(cluster, ANY);
  const queue = await cluster.wait(client.queue('jobs'));
  await cluster.wait(queue.send('before'));
  cluster.kill(1);
  const failure = failureOf(queue.send('its queue is gone'));
  await cluster.run(500);
  cluster.machine(1).wipe();
  await cluster.startAll();
  const { message } = await cluster.wait(failure);
  expect([message, moves().length]).toEqual([
    'not acknowledged within 10000 ms: produce to jobs-0: UNKNOWN_TOPIC_OR_PARTITION',
    1,
  ]);
});

it('creates its topic again in the cluster that it has moved to', async () => {
  const cluster = await started();
  const { client } = application(cluster, ANY);
  await cluster.wait(client.produce('orders', 'before'));
  await replace(cluster);
  expect(await cluster.wait(client.produce('orders', 'after'))).toMatchObject({ offset: 0 });
});

it.each(['127.0.0.1', '0.0.0.0', '::'])('follows a recreated local cluster that it reached at %s', async (host) => {
  const cluster = new SimCluster({ seed: 'identity', nodes: 1, settings: ['advertised.host=127.0.0.1'] });
  await cluster.startAll();
  for (const name of [host, '127.0.0.1'])
    cluster.world.network.resolve(cluster.clientMachine('app'), name, cluster.machine(1));
  const { client, moves } = application(cluster, { bootstrap: [{ host, port: 9092 }] });
  await cluster.wait(client.produce('orders', 'before'));
  await replace(cluster);
  expect(await cluster.wait(client.produce('orders', 'after'))).toMatchObject({ offset: 0 });
  expect(moves()).toHaveLength(1);
});

it('moves within a call that has one attempt', async () => {
  const cluster = await started();
  const { client } = application(cluster, { ...ANY, callTimeoutMs: 0 });
  await cluster.wait(client.createTopic('old'));
  await replace(cluster);
  expect(await cluster.wait(client.listTopics())).toEqual([]);
});

it.each([true, false])('never moves to an unrelated cluster, with clusterId: %s', async (isPinned) => {
  const cluster = await started();
  const { clusterId } = cluster.image();
  const { client, moves } = application(cluster, isPinned ? { clusterId } : {});
  await cluster.wait(client.produce('t', 'before'));
  await replace(cluster);
  for (const pauseMs of [0, MOVE_AFTER_MS + 20_000]) {
    await cluster.run(pauseMs);
    expect((await cluster.wait(failureOf(client.listTopics()))).message).toContain(
      `cluster ${cluster.image().clusterId}, but cluster ${clusterId} is expected`,
    );
  }
  expect(moves()).toEqual([]);
});

it('waits for a whole restore, also of a restore, and follows neither a part of it nor a copy elsewhere', async () => {
  const cluster = await started();
  const { client, moves } = application(cluster);
  await cluster.wait(client.produce('t', 'before'));
  const backup = await Backup.of({ cluster });
  const staging = await backup.replacement({}, 'staging');
  await backup.restore(staging);
  cluster.world.network.resolve(cluster.clientMachine('app'), cluster.host(1), staging.cluster.machine(1));
  await cluster.run(MOVE_AFTER_MS + 20_000);
  const second = await Backup.of(staging);
  staging.cluster.kill(1);
  cluster.world.network.resolve(cluster.clientMachine('app'), cluster.host(1), cluster.machine(1));
  cluster.machine(1).wipe();
  await cluster.startAll();
  await second.restore({ cluster }, { only: ['users'] });
  expect((await cluster.wait(failureOf(client.produce('t', 'early')))).message).toContain('is now cluster');
  expect(moves()).toEqual([]);
  await second.restore({ cluster });
  expect(await cluster.wait(client.produce('t', 'after'))).toMatchObject({ offset: 1 });
  expect(moves().length).toBe(1);
});

it('places keys among the partitions of a restored topic, which has fewer, although its sends never pause', async () => {
  const cluster = await started();
  const { client, kafka } = application(cluster);
  await cluster.wait(client.createTopic('t', { partitions: 1 }));
  const backup = await Backup.of({ cluster });
  await cluster.wait(new AdminClient(kafka).createPartitions('t', 4));
  await cluster.run(500);
  await cluster.wait(kafka.refresh(['t']));
  const sendAll = () => Promise.allSettled([...'abcdef'].map((key) => client.produce('t', 'x', { key })));
  await cluster.wait(sendAll());
  cluster.kill(1);
  void sendAll();
  await replace(cluster);
  await backup.restore({ cluster });
  for (let round = 0; round < 10; round += 1) {
    void sendAll();
    await cluster.run(3000);
  }
  expect(await cluster.wait(sendAll())).toMatchObject(Array(6).fill({ value: { partition: 0 } }));
});

it('gives each message the id of its topic, so that deduplicate handles those of a recreated one', async () => {
  const cluster = await started();
  const [{ client }, admin] = [application(cluster), application(cluster, {}, 'admin').client];
  const [seen, ids] = [[], []];
  const handler = deduplicate((message) => void seen.push([message.id, message.topicId]));
  for (const round of [0, 1]) {
    await cluster.wait(admin.createTopic('t', { partitions: 1 }));
    const queue = await cluster.wait(admin.queue('q', { history: '1h' }));
    const [t, q] = ['t', 'q'].map((name) => cluster.image().topicsByName.get(name).id);
    ids.push(['t:0:0', t], ['q:0:0', q]);
    await cluster.wait(
      admin.produce('t', 'record', { timestamp: cluster.clientPorts(`clock${round}`).clock.wallNow() }),
    );
    if (round === 0) await cluster.wait(client.consume('t', handler, { from: 'earliest' }));
    await cluster.until(() => seen.length === ids.length - 1, 20_000, 'the record');
    const sent = await cluster.wait(queue.send('job'));
    const own = await cluster.wait(client.queue('q'));
    expect((await cluster.wait(own.peek()))[0].topicId).toBe(q);
    expect((await cluster.wait(own.get(sent))).message.topicId).toBe(q);
    const worker = own.work(handler);
    await cluster.until(() => seen.length === ids.length, 20_000, 'the job');
    await cluster.wait(worker.stop());
    expect((await cluster.wait(own.history()))[0].topicId).toBe(q);
    await cluster.wait(Promise.all([admin.deleteTopic('t'), admin.deleteQueue('q')]));
  }
  expect(seen).toEqual(ids);
});

it('spends one request on each new connection, and none on an open one', async () => {
  const ROUND_TRIP_MS = 100;
  const measure = async (checksCluster: boolean) => {
    const cluster = await started(3);
    await cluster.wait(application(cluster, {}, 'admin').client.createTopic('t', { partitions: 1 }));
    await cluster.run(1000);
    const leader = cluster.leader('t', 0);
    const { client } = application(cluster, { checksCluster, bootstrap: [{ host: cluster.host(leader), port: 9092 }] });
    for (const node of cluster.numbers())
      cluster.world.network.setLatency(cluster.machine(node), cluster.clientMachine('app'), {
        least: ROUND_TRIP_MS,
        tail: 0,
      });
    const roundTrips = async () => {
      const since = cluster.world.now();
      await cluster.wait(client.produce('t', 'record'));
      return Math.floor((cluster.world.now() - since) / ROUND_TRIP_MS);
    };
    const [first, second] = [await roundTrips(), await roundTrips()];
    cluster.kill(leader);
    await cluster.run(5000);
    return { first, second, afterFailover: await roundTrips() };
  };
  const plain = await measure(false);
  expect(await measure(true)).toEqual({ first: plain.first + 1, second: 1, afterFailover: plain.afterFailover + 1 });
});
