/** `cluster status | quorum`: the JSON contract, the tables, the exit codes. */
import { describe, expect, it } from 'vitest';
import { World } from '../../chaos/sim/index.ts';
import { clusterQuorum } from '../../src/cli/commands/cluster-quorum.ts';
import { clusterStatus } from '../../src/cli/commands/cluster.ts';
import { cannedQuorum, cannedStatus, cannedView } from '../protocols/http/canned-view.ts';
import { cannedContext } from './canned-context.ts';

const controller = { '127.0.0.1:9644': cannedView() };
/** Nodes 1 and 2 answer; node 3 is fenced and not there. */
const two = { ...controller, '127.0.0.1:9645': cannedView() };

function seen(reachable: readonly number[]) {
  const brokers = cannedStatus.brokers.map((broker) => ({ ...broker, reachable: reachable.includes(broker.node) }));
  return { ...cannedStatus, brokers };
}

describe('admin servers that are slow or cut off', () => {
  const [one, second, third] = cannedStatus.brokers.map(({ admin }) => admin);
  const brokers = cannedStatus.brokers.map((broker) => ({ ...broker, fenced: false }));
  const viewOf = (node: number, change = {}) =>
    cannedView({ status: () => ({ ...cannedStatus, node, brokers, verdict: 'healthy', reasons: [], ...change }) });
  const views = { [one]: viewOf(1), [second]: viewOf(2), [third]: viewOf(3) };
  const cutOff = { [third]: viewOf(3, { controller: null, verdict: 'unavailable' }), ...two };

  async function run(options: object) {
    const world = new World({ seed: 'slow admin' });
    const ports = world.machine('client').ports();
    const { context, output } = cannedContext({ format: 'json', ports, views, timeoutMs: 30_000, ...options });
    const code = await world.complete(clusterStatus(context, {}));
    return { code, tookMs: world.now(), ...JSON.parse(output()) };
  }

  it.each([{ [one]: 400 }, { [third]: 4000 }, { [one]: 2000, [second]: 2000, [third]: 2000 }])(
    'the cluster is healthy with delays of %o',
    async (delays) => expect(await run({ delays })).toMatchObject({ code: 0, node: 1, reasons: [] }),
  );

  it('a connection attempt that times out counts as no response', async () => {
    const { reasons } = await run({ views: { [one]: viewOf(1), [second]: viewOf(2) }, delays: { [third]: 3000 } });
    expect(reasons).toEqual([`node 3 is not responding at ${third}`]);
  });

  it('a fenced node is hardly waited for', async () => {
    expect((await run({ views: two, silent: [third] })).tookMs).toBeLessThan(1000);
  });

  it('a node that is cut off does not speak for the cluster', async () => {
    expect(await run({ views: cutOff, adminAddresses: [third] })).toMatchObject({ node: 1, verdict: 'degraded' });
  });

  it('a node that is cut off gets no API request', async () => {
    const { context } = cannedContext({ format: 'json', views: cutOff, api: async (address) => address });
    expect(await context.access.api('POST', '/api/v1/vhosts')).toBe(one);
  });
});

describe('cluster status', () => {
  it('json is the controller’s status as it stands, and who answers', async () => {
    const { context, output } = cannedContext({ format: 'json', views: two });
    await clusterStatus(context, {});
    expect(JSON.parse(output())).toEqual(seen([1, 2]));
  });

  it('a node that does not answer is shown, and the cluster is not healthy, before it is fenced', async () => {
    const all = cannedStatus.brokers.map((broker) => ({ ...broker, fenced: false }));
    const view = cannedView({ status: () => ({ ...cannedStatus, brokers: all, verdict: 'healthy', reasons: [] }) });
    const world = new World({ seed: 'silent admin' });
    const { context, output } = cannedContext({
      format: 'json',
      ports: world.machine('client').ports(),
      views: { '127.0.0.1:9644': view, '127.0.0.1:9645': view },
      silent: ['127.0.0.1:9646'],
    });
    const began = world.now();
    expect(await world.complete(clusterStatus(context, {}))).toBe(10);
    expect(world.now() - began).toBeLessThan(context.timeoutMs + 50);
    expect(JSON.parse(output())).toMatchObject({
      verdict: 'degraded',
      reasons: ['node 3 is not responding at 127.0.0.1:9646'],
      brokers: [{ reachable: true }, { reachable: true }, { reachable: false }],
    });
  });

  it('a node whose disk is full is named, and what it leads cannot be written', async () => {
    const status = () => ({ ...cannedStatus, verdict: 'healthy' as const, reasons: [] });
    const full = cannedView({ status, quorum: () => ({ ...cannedQuorum, failure: '/data: 5 bytes are free' }) });
    const { context, output } = cannedContext({ format: 'json', views: { ...two, '127.0.0.1:9644': full } });
    expect(await clusterStatus(context, {})).toBe(10);
    expect(JSON.parse(output())).toMatchObject({
      verdict: 'unavailable',
      reasons: ['node 1 cannot write to disk: /data: 5 bytes are free'],
    });
  });

  it('lists the quarantined data of each node', async () => {
    const quarantine = { count: 3, first: [{ path: '/q/1', reason: 'unknown-log', log: 't-0.id', bytes: 5 }] };
    const view = cannedView({ quorum: () => ({ ...cannedQuorum, quarantine }) });
    const { context, output } = cannedContext({ format: 'table', views: { ...two, '127.0.0.1:9645': view } });
    await clusterStatus(context, {});
    expect(output()).toMatch(/quarantined +node 2: 5 B of t-0.id in \/q\/1\nquarantined +node 2: 2 more/);
  });

  it('a silent controller costs one wait: the others’ word is taken, and it is not asked again', async () => {
    const follower = cannedView({ status: () => ({ ...cannedStatus, node: 2 }) });
    const world = new World({ seed: 'silent controller' });
    const { context, output, asked } = cannedContext({
      format: 'json',
      ports: world.machine('client').ports(),
      views: { '127.0.0.1:9645': follower },
      silent: ['127.0.0.1:9644'],
      adminAddresses: ['127.0.0.1:9644', '127.0.0.1:9645'],
    });
    const began = world.now();
    expect(await world.complete(clusterStatus(context, {}))).toBe(10);
    expect(world.now() - began).toBeLessThan(context.timeoutMs + 350);
    expect(JSON.parse(output())).toMatchObject({ node: 2, brokers: [{ reachable: false }, { reachable: true }, {}] });
    expect(asked.filter((address) => address === '127.0.0.1:9644')).toHaveLength(2);
    const again = world.now();
    await world.complete(clusterStatus(context, {}));
    expect(world.now() - again).toBeLessThan(50);
  });

  it('exits 10 when the verdict is not healthy, and 0 when it is', async () => {
    expect(await clusterStatus(cannedContext({ format: 'json', views: controller }).context, {})).toBe(10);
    const healthy = cannedView({ status: () => ({ ...cannedStatus, verdict: 'healthy', reasons: [] }) });
    expect(
      await clusterStatus(cannedContext({ format: 'json', views: { '127.0.0.1:9644': healthy } }).context, {}),
    ).toBe(0);
  });

  it('asks the controller when another node answers first, and is content with that node when it cannot', async () => {
    const follower = cannedView({ status: () => ({ ...cannedStatus, node: 2 }) });
    const both = cannedContext({ format: 'json', views: { '127.0.0.1:9645': follower, ...controller } });
    await clusterStatus(both.context, {});
    expect(JSON.parse(both.output())).toMatchObject({ node: 1 });
    const one = cannedContext({ format: 'json', views: { '127.0.0.1:9645': follower } });
    await clusterStatus(one.context, {});
    expect(JSON.parse(one.output())).toMatchObject({ node: 2 });
  });

  it('--watch waits for a cluster that cannot be reached, until Ctrl-C', async () => {
    const world = new World({ seed: 'watch' });
    const ports = world.machine('client').ports();
    const { context, notes } = cannedContext({ format: 'json', views: {}, ports });
    let interrupt: () => void = () => undefined;
    const watching = clusterStatus({ ...context, onInterrupt: (callback) => (interrupt = callback) }, { watch: 1 });
    await world.run(() => notes.length === 3);
    interrupt();
    expect(await world.complete(watching)).toBe(0);
    expect(notes).toHaveLength(3);
  });

  it('a node that is cut off raises no notice while the others are slow to respond', async () => {
    const [one, second] = cannedStatus.brokers.map(({ admin }) => admin);
    const seeing = (node, missing) =>
      cannedView({
        status: () => ({ ...cannedStatus, node, voterContact: { leader: null, voters: [1, 2, 3], missing } }),
      });
    const world = new World({ seed: 'slow majority' });
    const { context, notes } = cannedContext({
      format: 'json',
      ports: world.machine('client').ports(),
      views: { [one]: seeing(1, [2, 3]), [second]: seeing(2, [1]) },
      delays: { [second]: 1300 },
    });
    const note = (text) => notes.push(text);
    await world.complete(context.access.majority.during(() => clusterStatus(context, {}), note));
    expect(notes).toEqual([]);
  });

  it('nobody there exits 69', async () => {
    const { context } = cannedContext({ format: 'table', views: {}, adminAddresses: ['127.0.0.1:1'] });
    await expect(clusterStatus(context, {})).rejects.toMatchObject({ exitCode: 69 });
  });

  it('the table shows nodes, then what is wrong', async () => {
    const { context, output } = cannedContext({ format: 'table', views: two });
    await clusterStatus(context, {});
    expect(output()).toBe(
      [
        'cluster        mYcLuStErIdOf22LeTtErS',
        'controller     1',
        'metadata term  3',
        'feature level  8',
        'topics         1 with 6 partitions',
        '',
        'NODE  ROLES                    STATE                KAFKA           ADMIN           LEADERS  REPLICAS  METADATA LAG  VERSION',
        '   1  broker,voter,controller  serving              127.0.0.1:9092  127.0.0.1:9644        3         6             0  0.8.0 (levels 1 to 8)',
        '   2  broker,voter             serving              127.0.0.1:9093  127.0.0.1:9645        3         6             0  0.8.0 (levels 1 to 8)',
        '   3  broker,voter             fenced, unreachable  127.0.0.1:9094  127.0.0.1:9646        0         6             -  0.8.0 (levels 1 to 8)',
        '',
        'under-replicated   orders-0',
        'below min.insync   none',
        'leaderless         none',
        'unclean elections  0',
        'survives           0 more node failures',
        'verdict            degraded: node 3 is fenced; 1 partition has fewer in-sync replicas than replicas',
        '',
      ].join('\n'),
    );
  });
});

describe('cluster quorum', () => {
  it('--watch outlives the node that it asked, follows the highest term, and shows no old state when all are gone', async () => {
    const [one, second, third] = cannedStatus.brokers.map(({ admin }) => admin);
    const nodeView = (node, leader, term) =>
      cannedView({
        status: () => ({ ...cannedStatus, node }),
        quorum: () => ({ ...cannedQuorum, node, leader, term, role: node === leader ? 'leader' : 'follower' }),
      });
    const views = { [one]: nodeView(1, 1, 3), [second]: nodeView(2, 1, 3) };
    const world = new World({ seed: 'quorum watch' });
    const ports = world.machine('client').ports();
    const { context, output } = cannedContext({ format: 'table', views, ports, adminAddresses: [one] });
    const watching = clusterQuorum({ ...context, screen: () => ({ columns: 80, rows: 24 }) }, { watch: 1 });
    const nextFrame = async () => {
      const before = output().length;
      await world.run(() => output().length > before);
      return output().slice(before);
    };
    expect(await nextFrame()).toContain('leader 1, term 3');
    views[third] = nodeView(3, 3, 4);
    expect(await nextFrame()).toContain('leader 3, term 4');
    delete views[one];
    expect(await nextFrame()).toMatch(/1 +unreachable[^]*term 3: node 1 leads\n.*term 4: node 3 leads\n$/);
    delete views[second];
    delete views[third];
    expect(await nextFrame()).toContain('\u001b[2Jstate unknown');
    views[second] = nodeView(2, null, 4);
    expect(await nextFrame()).toContain('no leader, term 4');
    context.access.close();
    await world.complete(watching);
  });

  it('joins the leader’s view with what each node says of itself', async () => {
    const follower = cannedView({
      quorum: () => ({ ...cannedQuorum, node: 2, role: 'follower', votedFor: 1, highWatermark: 119, endOffset: 120 }),
    });
    const { context, output } = cannedContext({ format: 'json', views: { ...controller, '127.0.0.1:9645': follower } });
    await clusterQuorum(context);
    expect(JSON.parse(output())).toEqual({
      leader: 1,
      term: 3,
      highWatermark: 120,
      endOffset: 121,
      nodes: [
        {
          node: 1,
          kind: 'voter',
          role: 'leader',
          votedFor: null,
          term: 3,
          highWatermark: 120,
          endOffset: 121,
          lag: 0,
          lastContactMs: 0,
          reachable: true,
        },
        {
          node: 2,
          kind: 'voter',
          role: 'follower',
          votedFor: 1,
          term: 3,
          highWatermark: 119,
          endOffset: 120,
          lag: 1,
          lastContactMs: 12,
          reachable: true,
        },
        {
          node: 3,
          kind: 'voter',
          role: null,
          votedFor: null,
          term: null,
          highWatermark: null,
          endOffset: null,
          lag: null,
          lastContactMs: 5321,
          reachable: false,
        },
      ],
    });
  });
});
