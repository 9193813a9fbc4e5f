/** Conditional, automatic and explicit deletions against publishes, dead letters, consumers and failures. */
import { describe, expect, it, vi } from 'vitest';
import { encodeSeal } from '../../../src/queue/routing/lifecycle/deletion-check.ts';
import { bodies, REJECT, routingStory } from '../../rigs/routing-rig.ts';
import { seedRange } from '../../seed.ts';

const others = (node: number): number[] => [1, 2, 3].filter((each) => each !== node);
const TO_DEAD = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' };
const SEEDS = seedRange(Number(process.env['DELETION_SEEDS'] ?? 1));

const exists = (cluster, name: string): boolean => cluster.image().topicsByName.has(name);
const sealOf = (cluster, name: string, index: number): Uint8Array | null => {
  const node = cluster.leader(name, index);
  const partition = cluster.node(node) && cluster.replica(node, name, index);
  return (partition && cluster.node(node).node.queueEngine.leader(partition)?.seal) ?? null;
};
const submit = (rig, command) => rig.stage.wait(rig.node().commands().submit(command, 20_000));

/** The node's next routing change reaches the controller only when the returned function is called, and is never answered. */
function delayCommand(node): () => Promise<unknown> {
  const { forwardingWait } = node.queues;
  const original = forwardingWait.submit.bind(forwardingWait);
  let send = (): Promise<unknown> => Promise.reject(new Error('no command was delayed'));
  const spy = vi.spyOn(forwardingWait, 'submit').mockImplementation((commands, command, timeout) => {
    if (!command.change) return original(commands, command, timeout);
    spy.mockRestore();
    send = () => commands.submit(command, 5000);
    return new Promise(() => undefined);
  });
  return () => send();
}

describe('a conditional deletion', () => {
  it('if-empty either fails or leaves a racing publish to the alternate exchange', () =>
    routingStory({}, async ({ cluster, connect, ok }) => {
      const [sender, cleaner] = [connect(1), connect(2)];
      await sender.exchange('lost', 'fanout');
      await sender.exchange('x', 'direct', { arguments: { 'alternate-exchange': 'lost' } });
      await sender.bind('lost', await sender.queue('unrouted'));
      const outcomes = new Set<string>();
      for (const [round, afterMs] of [0, 0.3, 0.6, 1, 1.5, 2, 3].entries()) {
        const name = await sender.queue(`q${round}`);
        await sender.bind('x', name, name);
        await ok(sender.publish('x', name));
        await ok(sender.session.purge(name));
        const deleting = cleaner.session.deleteQueue(name, { ifEmpty: true });
        await cluster.run(afterMs);
        await ok(sender.publish('x', name));
        const { kind } = await cluster.wait(deleting);
        expect(bodies(await sender.take(kind === 'ok' ? 'unrouted' : name))).toEqual([name]);
        outcomes.add(kind);
      }
      expect(outcomes.size).toBe(2);
    }));

  it('a rejected message reaches its target, however its queue is deleted next', () =>
    routingStory({}, async ({ cluster, connect, ok, rig, routing }) => {
      await connect(1).queue('dead');
      const deletions = {
        auto: () => undefined,
        empty: (session) => ok(session.deleteQueue('empty', { ifEmpty: true })),
        unused: (session) => ok(session.deleteQueue('unused', { ifUnused: true })),
        plain: (session) => ok(session.deleteQueue('plain')),
        topic: () => submit(rig, { kind: 'delete-topics', topics: [{ kind: 'name', name: 'topic' }] }),
      };
      for (const [name, remove] of Object.entries(deletions)) {
        const client = connect(2);
        await client.queue(name, TO_DEAD, { autoDelete: name === 'auto' });
        await ok(client.publish('', name));
        const { got, consumer } = await client.consume(name);
        await cluster.until(() => got.length === 1, 1000, 'a delivery');
        void consumer.settle(got[0], REJECT);
        await cluster.wait(consumer.cancel());
        await remove(client.session);
        await cluster.until(() => !exists(cluster, name), 100, 'the deletion');
      }
      expect(await ok(routing(1).counts('/', 'dead'))).toMatchObject({ messages: 5 });
    }));
});

it('a dead letter that cannot be delivered keeps its queue, but blocks no client and no explicit deletion', () =>
  routingStory({}, async ({ cluster, connect, ok, refused }) => {
    const client = connect(1);
    await client.queue('dead', { 'x-max-length': 1, 'x-overflow': 'reject-publish', 'x-queue-type': 'quorum' });
    await ok(client.publish('', 'dead', 'blocker'));
    const atLeastOnce = { 'x-queue-type': 'quorum', 'x-dead-letter-strategy': 'at-least-once' };
    for (const name of ['expiring', 'explicit']) {
      const expires = name === 'expiring' ? { 'x-expires': 40 } : {};
      const given = { ...TO_DEAD, ...atLeastOnce, ...expires, 'x-overflow': 'reject-publish', 'x-message-ttl': 20 };
      await ok(client.publish('', await client.queue(name, given)));
    }
    await cluster.run(2000);
    expect(await refused(client.session.deleteQueue('explicit', { ifEmpty: true }))).toMatch(/still being forwarded/);
    await ok(client.session.deleteQueue('explicit'));
    expect([exists(cluster, 'expiring'), exists(cluster, 'explicit')]).toEqual([true, false]);
    await ok(client.session.purge('dead'));
    await cluster.until(() => !exists(cluster, 'expiring'), 5000, 'the expiry');
    expect(bodies(await client.take('dead'))).toEqual(['expiring']);
  }));

it('if-empty counts delayed messages, and a steady stream of dead letters does not keep if-unused waiting', () =>
  routingStory({}, async ({ cluster, connect, ok, refused, rig }) => {
    const client = connect(1);
    await client.queue('dead');
    await client.queue('q', { ...TO_DEAD, 'x-max-length': 1 });
    await ok(rig.send('q', 'later', { delay: '1h' }));
    expect(await refused(client.session.deleteQueue('q', { ifEmpty: true }))).toMatch(/not empty$/);
    const deleting = connect(2).session.deleteQueue('q', { ifUnused: true });
    const sent: Promise<{ value?: string }>[] = [];
    for (let step = 0; step < 200 && exists(cluster, 'q'); step += 1) {
      sent.push(client.publish('', 'q'));
      await cluster.run(0.5);
    }
    expect(exists(cluster, 'q')).toBe(false);
    await ok(deleting);
    const routed = (await cluster.wait(Promise.all(sent))).filter(({ value }) => value === 'routed');
    expect(await client.count('dead')).toBe(routed.length);
  }));

it('consumers of other protocols, and those that reconnect after a leader change, keep a queue in use', () =>
  routingStory({}, async ({ cluster, connect, ok, refused, rig }) => {
    const client = connect(1);
    await client.queue('auto', {}, { autoDelete: true });
    const events = { onDeliveries: () => undefined, onEnd: () => undefined };
    const worker = rig.queues.consume({ sources: [{ topic: 'auto' }], prefetch: 1, ...events }).value;
    await cluster.run(100);
    await cluster.wait((await client.consume('auto')).consumer.cancel());
    await cluster.run(100);
    expect(await refused(client.session.deleteQueue('auto', { ifUnused: true }))).toMatch(/in use$/);
    worker.close();
    await cluster.until(() => !exists(cluster, 'auto'), 500, 'the auto-delete');

    await client.queue('q', { 'x-expires': 200 });
    const leader = cluster.leader('q', 0);
    const [home] = others(leader);
    await connect(home).consume('q');
    // The consumer's node learns of the new leader late.
    const late = vi.spyOn(rig.node(home).queues.leaders, 'leaderOf').mockReturnValue(leader);
    cluster.kill(leader);
    const deleting = connect(others(leader)[1]).session.deleteQueue('q', { ifUnused: true });
    await cluster.run(3000);
    late.mockRestore();
    expect(await refused(deleting)).toMatch(/in use$/);
    await ok(connect(home).session.checkQueue('q'));
  }));

it('a decision outlives its leader, so a controller command that commits late deletes nothing that was confirmed', () =>
  routingStory({}, async ({ cluster, connect, ok, rig }) => {
    await connect(1).queue('q');
    const leader = cluster.leader('q', 0);
    const [caller, sender] = others(leader);
    const sendLate = delayCommand(rig.node(caller));
    void connect(caller).session.deleteQueue('q', { ifEmpty: true });
    await cluster.run(100);
    expect(sealOf(cluster, 'q', 0)).not.toBeNull();
    cluster.kill(leader);
    const client = connect(sender);
    expect(await ok(client.publish('', 'q'))).toBe('unroutable');
    await ok(client.publish('', await client.queue('q')));
    await cluster.wait(sendLate());
    expect(await client.count('q')).toBe(1);
  }));

it('a seal and its removal survive a restart from a checkpoint', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, rig }) => {
    await connect(1).queue('q');
    const leader = () => cluster.wait(rig.node().queueEngine.whenLeader(cluster.replica(1, 'q', 0)));
    const restart = async () => {
      // No command gets through, so the deletion stays pending.
      vi.spyOn(rig.node().queues.forwardingWait, 'submit').mockReturnValue(new Promise(() => undefined));
      await cluster.run(3000);
      await cluster.wait(cluster.stop(1));
      await cluster.wait(cluster.start(1));
      await cluster.until(() => cluster.replica(1, 'q', 0)?.leading != null, 5000, 'a leader');
      return leader();
    };
    await ok(rig.send('q', 'a'));
    const seal = encodeSeal({ attempt: 'a', messages: 0, partitions: 1 });
    (await leader()).setSeal(seal);
    const second = await restart();
    expect(sealOf(cluster, 'q', 0)).toEqual(Uint8Array.from(seal));
    second.setSeal(null);
    expect((await restart()).seal).toBeNull();
  }));

it('a queue that grows after the decision is kept with the messages of its new partition', () =>
  routingStory({}, async ({ cluster, connect, ok, rig }) => {
    await connect(1).queue('q');
    const sendLate = delayCommand(rig.node(2));
    void connect(2).session.deleteQueue('q', { ifEmpty: true });
    await cluster.run(100);
    const topics = [{ name: 'q', count: 2, assignments: null }];
    await submit(rig, { kind: 'create-partitions', topics, validateOnly: false });
    await cluster.run(50);
    for (const partition of [1, 0]) await ok(rig.queues.publish('q', { value: Buffer.from('a'), partition }));
    await cluster.wait(sendLate());
    expect(await connect(1).count('q')).toBe(2);
  }));

it.each(SEEDS)('with several partitions and a node failure, if-empty deletes all or unseals all (seed %i)', (seed) =>
  routingStory({ seed }, async ({ cluster, connect, rig }) => {
    const outcomes = new Set<boolean>();
    for (const [round, afterMs] of [0.5, 1, 1.5, 2, 2.5, 3, 4, 8].entries()) {
      const name = `q${round}`;
      await rig.queue(name, {}, { partitions: 3 });
      await cluster.run(20);
      const victim = cluster.leader(name, (round + seed) % 3);
      const [caller, sender] = others(victim);
      const deleting = connect(caller).session.deleteQueue(name, { ifEmpty: true });
      await cluster.run(afterMs);
      const publish = (partition: number) =>
        rig.node(sender).queues.internal.publish(name, { value: Buffer.from('a'), partition });
      const sent = publish(round % 3);
      cluster.kill(victim);
      const [deleted, published] = await cluster.wait(Promise.all([deleting, sent]));
      expect([deleted.code, published.code]).toEqual(
        deleted.kind === 'ok' ? [undefined, 'not-found'] : ['conflict', undefined],
      );
      if (deleted.kind !== 'ok') for (const partition of [0, 1, 2]) await rig.ok(publish(partition));
      outcomes.add(deleted.kind === 'ok');
      cluster.startDead();
      await cluster.untilReady();
      await cluster.until(
        () => cluster.nodes().every(({ node }) => node.image().end === cluster.image().end),
        5000,
        'metadata',
      );
    }
    expect(outcomes.size).toBe(2);
  }),
);

it('if-empty of an exclusive queue leaves a racing publish from another node unroutable', () =>
  routingStory({}, async ({ connect, ok }) => {
    const [owner, sender] = [connect(1), connect(2)];
    await owner.queue('mine', {}, { exclusive: true });
    await ok(sender.publish('', 'nowhere'));
    const sent = sender.publish('', 'mine');
    await ok(owner.session.deleteQueue('mine', { ifEmpty: true }));
    expect(await ok(sent)).toBe('unroutable');
  }));

it('a temporary queue outlasts a short absence of its node, and ends with its consumer after a long one', () =>
  routingStory({}, async ({ cluster, connect, ok, table }) => {
    const [home, other] = others(cluster.controller());
    const owner = connect(home);
    await owner.queue('mine', {}, { exclusive: true });
    const { got, ended } = await owner.consume('mine');
    const pauseFor = async (ms: number): Promise<void> => {
      cluster.machine(home).pause();
      await cluster.run(ms);
      cluster.machine(home).resume();
      await cluster.run(5000);
    };
    await pauseFor(25_000);
    await ok(connect(other).publish('', 'mine'));
    await cluster.until(() => got.length === 1, 1000, 'a delivery');
    await pauseFor(35_000);
    expect([table(other).queues.size, ended]).toEqual([0, ['not-found']]);
  }));

it('deleting a virtual host or a subscription waits for its dead letters', () =>
  routingStory({}, async ({ cluster, ok, rig, connect, routing }) => {
    await rig.queue('dead');
    const configs = { 'queue.dead.letter': 'topic', 'queue.dead.letter.topic': 'dead' };
    const source = { topic: 'events', group: 'g' };
    await rig.queue('events', { ...configs, 'queue.mode': 'subscriptions' });
    await ok(rig.operations.run('subscribe', source, { start: 'earliest' }));
    await ok(rig.send('events', 'subscription'));
    const [delivery] = await ok(rig.queues.receive(source, { max: 1, waitMs: 1000 }));
    await ok(rig.queues.settle(source, delivery, REJECT));
    await ok(rig.operations.run('unsubscribe', source));

    await ok(routing().createVhost('v'));
    const client = connect(1, { vhost: 'v' });
    await ok(client.publish('', await client.queue('q', {}, { configs }), 'vhost'));
    const fetched = await ok(client.session.get('q'));
    await ok(fetched.settle(fetched.delivery, REJECT));
    await ok(routing().deleteVhost('v'));
    await cluster.run(100);
    expect(await rig.values('dead')).toEqual(['subscription', 'vhost']);
  }));
