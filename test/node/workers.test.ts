/** The supervisor with fake workers, and the checks before the worker count changes. */
import { describe, expect, it, vi } from 'vitest';
import { CORDONED, emptyImage } from '../../src/cluster/metadata/index.ts';
import { existingWorkers } from '../../src/node/workers/existing-workers.ts';
import { Supervisor } from '../../src/node/workers/supervisor.ts';
import { admission, whyNotDrained } from '../../src/node/workers/worker-checks.ts';
import { gauge, prometheusText } from '../../src/platform/metrics/index.ts';
import { ManualClock } from '../cluster/controller/manual-clock.ts';

function start(newWorkers = []) {
  const clock = new ManualClock();
  const workers = [];
  const [report, spawned] = [vi.fn(), []];
  const spawn = (index, _newWorkers, { onMessage, onExit }) => {
    const [got, signals] = [[], new Set()];
    spawned.push(index);
    workers[index] = {
      say: (kind, fields = {}) => onMessage({ kind, ...fields }),
      exit: onExit,
      got: (kind) => got.filter((message) => message.kind === kind),
      signals,
    };
    return {
      pid: index,
      send: (message, socket) => got.push({ ...message, socket }),
      kill: (signal) => signals.add(signal),
    };
  };
  const limits = { count: 3, newWorkers, connectionsMax: 2, controlledShutdown: 5000 };
  const supervisor = new Supervisor({ ...limits, clock, log: { log: () => undefined }, spawn, report });
  supervisor.start();
  const ready = (...indexes) =>
    indexes.forEach((index) => ['opened', 'ready'].forEach((kind) => workers[index].say(kind)));
  const connect = (port = 1) => {
    const socket = { destroy: vi.fn() };
    supervisor.connections.accept(port, socket);
    return socket;
  };
  const isReady = () => workers[0].got('machine').at(-1).isReady;
  return { clock, workers, spawned, report, supervisor, ready, connect, isReady };
}

describe('start', () => {
  it('creates new workers only once they are admitted, and is ready when all are', () => {
    const { workers, spawned, report, ready, isReady } = start([2]);
    ready(0, 1);
    expect([spawned, isReady()]).toEqual([[0, 1], false]);
    workers[0].say('admitted');
    expect(report).not.toHaveBeenCalled();
    ready(2);
    expect([isReady(), report.mock.calls]).toEqual([true, [[{ kind: 'ready' }]]]);
  });

  it('stops all workers and ends with the code of the one that refuses', async () => {
    const { workers, supervisor } = start();
    workers[1].say('refused', { exitCode: 65, message: 'damaged', next: 'restore' });
    workers[1].exit(65);
    workers[2].exit('SIGTERM');
    expect([...workers[0].signals]).toEqual(['SIGTERM']);
    workers[0].exit(0);
    expect(await supervisor.ended).toMatchObject({ exitCode: 65, message: 'worker 1: damaged', next: 'restore' });
  });
});

it('restarts a worker with a growing delay, which a long run resets', async () => {
  const { clock, workers, spawned, ready, isReady } = start();
  ready(0, 1, 2);
  const delay = async () => {
    const [before, since] = [spawned.length, clock.now()];
    workers[1].exit(65);
    while (spawned.length === before) await clock.advance(100);
    return clock.now() - since;
  };
  const delays = [];
  while (delays.length < 10) delays.push(await delay());
  expect(delays).toEqual([100, 200, 400, 800, 1600, 3200, 6400, 12_800, 25_600, 30_000]);
  expect(isReady()).toBe(false);
  ready(1);
  expect(isReady()).toBe(true);
  await clock.advance(60_000);
  expect(await delay()).toBe(100);
});

describe('stop', () => {
  it('stops worker 0 last, and restarts none', async () => {
    const { clock, workers, spawned, supervisor, ready } = start();
    ready(0, 1, 2);
    workers[2].exit('SIGKILL');
    supervisor.stop('SIGTERM');
    await clock.advance(1000);
    expect([spawned.length, workers[0].signals.size, workers[1].signals.size]).toEqual([3, 0, 1]);
    workers[1].exit(0);
    expect(workers[0].signals.size).toBe(1);
    workers[0].exit(0);
    expect(await supervisor.ended).toBeNull();
  });

  it('does not keep worker 0 waiting for one that hangs, or when the whole cluster stops', async () => {
    const [hung, all] = [start(), start()];
    hung.supervisor.stop('SIGTERM');
    await hung.clock.advance(7000);
    all.supervisor.stop('SIGUSR2');
    expect([...hung.workers[0].signals, ...all.workers[0].signals]).toEqual(['SIGTERM', 'SIGUSR2']);
  });
});

it('a machine is not ready while a worker is fenced or demoted', () => {
  const { workers, ready, isReady, report } = start();
  ready(0, 1, 2);
  for (const isAvailable of [false, true]) {
    workers[2].say('availability', { isAvailable });
    expect(isReady()).toBe(isAvailable);
  }
  expect(report).toHaveBeenCalledOnce();
});

describe('connections', () => {
  const ports = (workers) => workers.map((worker) => worker.got('connection').map(({ port }) => port));

  it('go round-robin for each port, past workers that are fenced or not ready', () => {
    const { workers, ready, connect } = start();
    expect(connect().destroy).toHaveBeenCalled();
    ready(0, 1);
    for (const port of [1, 2, 1, 2]) {
      connect(port);
      for (const index of [0, 1]) workers[index].say('confirmed');
    }
    expect(ports(workers)).toEqual([[1, 2], [1, 2], []]);
    workers[0].say('availability', { isAvailable: false });
    connect(3);
    workers[0].say('availability', { isAvailable: true });
    connect(4);
    expect(ports(workers)).toEqual([[1, 2, 4], [1, 2, 3], []]);
  });

  it('keep the turn of a worker that is confirming, unless it stalls', async () => {
    const { clock, workers, ready, connect } = start();
    ready(0, 1);
    for (let count = 0; count < 3; count += 1) connect();
    workers[1].say('confirmed');
    expect(ports(workers)).toEqual([[1], [1], []]);
    await clock.advance(100);
    expect(ports(workers)).toEqual([[1], [1, 1], []]);
  });

  it('wait for a busy worker up to the limit, and are closed when it exits', () => {
    const { workers, ready, connect } = start();
    ready(0);
    const sockets = [connect(), connect(), connect(), connect()];
    const closed = () => sockets.map(({ destroy }) => destroy.mock.calls.length);
    expect([closed(), workers[0].got('connection').length]).toEqual([[0, 0, 0, 1], 1]);
    workers[0].exit('SIGKILL');
    expect(closed()).toEqual([1, 1, 1, 1]);
  });
});

it('labels the metrics of each worker, and does not wait for a stalled one for ever', async () => {
  const { clock, workers, ready } = start();
  ready(0, 1, 2);
  for (let scrape = 0; scrape < 2; scrape += 1) {
    workers[0].say('gather');
    for (const index of [0, 1]) workers[index].say('metrics', { samples: [gauge('x', '', index, { a: 'b' })] });
    await clock.advance(3000);
  }
  const text = prometheusText(workers[0].got('gathered')[1].samples);
  expect(text).toContain('flotilla_x{a="b",worker="0"} 0\nflotilla_x{a="b",worker="1"} 1');
  expect(text).toContain('flotilla_worker_up{worker="1"} 1\nflotilla_worker_up{worker="2"} 0');
  expect(workers[2].got('read-metrics')).toHaveLength(1);
});

describe('changing the count', () => {
  const image = (brokers, more = {}) => ({ ...emptyImage(), brokers: new Map(brokers), ...more });

  it("admits workers, but neither with another machine's id nor beyond the peer limit", () => {
    expect(admission(image([[1001, { machine: 1 }]]), 1, [1]).kind).toBe('admitted');
    expect(admission(image([[2001, {}]]), 1, [1, 2]).message).toContain('worker 2 would have node id 2001');
    const full = image(Array.from({ length: 256 }, (_, node) => [node, {}]));
    expect([admission(full, 1, [1]).kind, admission(full, 1, [1, 2]).kind]).toEqual(['admitted', 'not-admitted']);
  });

  it('treats a worker with an empty disk as new, so that it needs admission', async () => {
    const names = { '/d/workers': ['1', '2', '3'], '/d/workers/1': ['meta'], '/d/workers/2': ['lost+found'] };
    const disk = { exists: async () => true, list: async (path) => (names[path] ?? []).map((name) => ({ name })) };
    expect(await existingWorkers(disk, '/d')).toEqual([1]);
  });

  it('counts a worker as drained when it is cordoned and has no replica', () => {
    const brokerConfigs = new Map([[1001, new Map([[CORDONED, '*']])]]);
    const topicsById = new Map([['t', { partitions: [{ replicas: [1001] }, { replicas: [1] }] }]]);
    const reasons = [{ brokerConfigs, topicsById }, {}, { brokerConfigs }].map((more) =>
      whyNotDrained(image([[1001, {}]], more), 1001),
    );
    expect(reasons).toEqual(['still holds 1 replica', 'was not drained', null]);
  });
});
