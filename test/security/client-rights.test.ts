/** What the client's consumers and administrative calls need, and what a user with few rights gets from them. */
import { expect, it } from 'vitest';
import { openClient, passwordLogin } from '../../src/client/index.ts';
import { NodeCrypto } from '../../src/platform/runtime/index.ts';
import { acl, passwordOf, SaslCluster } from './sasl-cluster.ts';

const RIGHTS = [acl('read', 'topic', 'in.mine'), acl('read', 'group', 'g'), acl('write', 'topic', 'out')];

async function start() {
  const cluster = await SaslCluster.start();
  for (const topic of ['in.mine', 'in.secret', 'out']) await cluster.topic(topic);
  await cluster.setAcls(RIGHTS);
  const errors = [];
  const connect = (user) => {
    const sasl = passwordLogin(new NodeCrypto(), 'PLAIN', user, passwordOf(user));
    return openClient(cluster.client(user, { sasl }), (error) => errors.push(error));
  };
  const run = (promise) => cluster.wait(promise);
  const codeOf = (promise) => run(promise.then(() => null).catch(({ code }) => code));
  return { cluster, admin: connect('admin'), alice: connect('alice'), errors, run, codeOf };
}

it('shows a user only what she may describe, and refuses the rest at once', async () => {
  const { cluster, alice, run, codeOf } = await start();
  const startedAt = cluster.world.now();
  expect((await run(alice.listTopics())).map(({ name }) => name)).toEqual(['in.mine', 'out']);
  expect(await run(alice.describeTopic('in.mine'))).toMatchObject({ config: null, partitions: [{ endOffset: 0 }] });
  expect([await run(alice.listQueues()), (await run(alice.health())).available]).toEqual([[], true]);
  for (const call of ['describeTopic', 'deleteTopic', 'describeQueue', 'deleteQueue'])
    expect(await codeOf(alice[call]('in.secret'))).toBe('TOPIC_AUTHORIZATION_FAILED');
  expect(await codeOf(alice.deleteTopic('in.mine'))).toBe('TOPIC_AUTHORIZATION_FAILED');
  expect(await codeOf(alice.consume(['in.mine', 'in.secret'], () => 0))).toBe('TOPIC_AUTHORIZATION_FAILED');
  expect(await codeOf(alice.groupLag('other'))).toBe('GROUP_AUTHORIZATION_FAILED');
  expect(cluster.world.now() - startedAt).toBeLessThan(2000);
});

it('moves the topics of a pattern exactly once with the rights of a consumer and a producer, until one is revoked', async () => {
  const { cluster, admin, alice, errors, run, codeOf } = await start();
  const moved = [];
  const handler = async (message) => {
    if (message.text() === 'revoke' && resume === null) await new Promise((resolve) => (resume = resolve));
    await alice.atomically((tx) => (tx.produce('out', message.text()), tx.ack(message)));
    moved.push(message.text());
  };
  let resume = null;
  for (const topic of ['in.secret', 'in.mine']) await run(admin.produce(topic, topic));
  await run(admin.produce('in.mine', 'revoke'));
  const consumer = await run(alice.consume(/^in\./, handler, { group: 'g', commit: 'transaction' }));
  const ended = consumer.done.catch(({ code }) => code);
  await cluster.until(() => resume !== null, 20_000, 'the second message');
  expect(await run(alice.groupLag('g'))).toMatchObject({ lag: 1 });
  await cluster.setAcls(RIGHTS.filter(({ resourceType }) => resourceType !== 'group'));
  resume();
  await cluster.run(50);
  expect([moved, errors]).toMatchObject([['in.mine'], [{ outcome: 'aborted', code: 'GROUP_AUTHORIZATION_FAILED' }]]);
  expect(await run(ended)).toBe('GROUP_AUTHORIZATION_FAILED');
  expect(await codeOf(alice.groupLag('g'))).toBe('GROUP_AUTHORIZATION_FAILED');
});

it('reads the other topics of a pattern beside one that she may only describe, and that one once she may', async () => {
  const { cluster, admin, alice, errors, run, codeOf } = await start();
  await cluster.setAcls([...RIGHTS, acl('describe', 'topic', 'in.secret')]);
  for (const topic of ['in.secret', 'in.mine']) await run(admin.produce(topic, topic));
  const seen = [];
  const consumer = await run(alice.consume(/^in\./, (message) => seen.push(message.text()), { group: 'g' }));
  await cluster.run(25_000);
  expect([seen, errors]).toMatchObject([
    ['in.mine'],
    [{ message: expect.stringContaining('may not read topic in.secret') }],
  ]);
  const alone = await run(alice.consume('in.secret', () => 0));
  expect(await codeOf(alone.done)).toBe('TOPIC_AUTHORIZATION_FAILED');
  await cluster.setAcls([...RIGHTS, acl('read', 'topic', 'in.secret')]);
  await cluster.until(() => seen.includes('in.secret'), 11_000, 'the second topic');
  await run(consumer.stop());
});

it.each([{}, { commit: 'transaction' }])('waits for the rights on a dead-letter queue, with %j', async (options) => {
  const { cluster, admin, alice, errors, run } = await start();
  await run(admin.produce('in.mine', 'poison'));
  const handler = () => Promise.reject(new Error('down'));
  const consumer = await run(alice.consume('in.mine', handler, { group: 'g', maxAttempts: 1, ...options }));
  const stateWith = async (...operations) => {
    for (const each of operations) await cluster.addAcls([acl(each, 'topic', 'in.mine.g.dlq')]);
    await cluster.run(10_000);
    return [(await run(admin.groupLag('g'))).lag, errors.at(-1).message];
  };
  const waiting = [1, expect.stringMatching(/to the dead-letter queue in.mine.g.dlq: .*AUTHORIZATION_FAILED/)];
  expect([await stateWith(), await stateWith('write')]).toEqual([waiting, waiting]);
  expect((await stateWith('create'))[0]).toBe(0);
  await run(consumer.stop());
});

it("needs write and read on each child's queue for a wait, and read for its outcomes", async () => {
  const { cluster, admin, alice, run, codeOf } = await start();
  const [parents, work] = await run(Promise.all([admin.queue('parents'), admin.queue('work')]));
  await run(parents.send('parent'));
  const allow = (...operations) =>
    cluster.setAcls([acl('read', 'topic', 'parents'), ...operations.map((each) => acl(each, 'topic', 'work'))]);
  await allow('read');
  const own = await run(alice.queue('parents'));
  const [job] = await run(own.receive());
  const wait = () => codeOf(job.waitFor('next', [{ queue: 'work', value: 1 }]));
  expect(await wait()).toBe('TOPIC_AUTHORIZATION_FAILED');
  await allow('write');
  expect(await wait()).toBe('TOPIC_AUTHORIZATION_FAILED');
  await allow('read', 'write');
  expect(await wait()).toBeNull();
  await run((await run(work.receive()))[0].ack({ result: 'secret' }));
  await allow('write');
  const [resumed] = await run(own.receive({ wait: '5s' }));
  expect(await codeOf(resumed.children().next())).toBe('TOPIC_AUTHORIZATION_FAILED');
});
