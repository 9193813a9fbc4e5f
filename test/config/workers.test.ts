/** The settings of each worker, and the count that `auto` chooses. */
import { expect, it } from 'vitest';
import { autoWorkerCount, nodeConfig, readSettings, workerProblems, workerSettings } from '../../src/config/index.ts';
import { cgroupCores, coreWaitSeconds, throttledSeconds } from '../../src/platform/runtime/cpu-limit.ts';

const GIB = 2 ** 30;
const settingsOf = (text) =>
  readSettings({ file: null, environment: {}, flags: `node.id=7 data.dir=/d ${text}`.trim().split(/\s+/) });

function machine(text, count = 4, memoryBytes = 8 * GIB) {
  const read = settingsOf(text);
  const { config } = nodeConfig(read);
  const plan = { count, memoryBytes };
  return {
    config,
    problems: workerProblems(read, config, plan).join('\n'),
    worker: (index) => nodeConfig(workerSettings(read, config, plan, index)).config,
  };
}
const setting = (config, name) => config.settings.find(({ key }) => key === name).value;

it('keeps the identity of the node for worker 0, and makes the others join it', () => {
  const { config, worker, problems } = machine('protocols=amqp');
  expect(problems).toBe('');
  expect({ ...worker(0), settings: null }).toEqual({ ...config, settings: null });
  const first = { host: '127.0.0.1', port: 9192 };
  expect(worker(2)).toMatchObject({
    node: 2007,
    dataDirectory: '/d/workers/2',
    listeners: [{ port: 9094 }],
    peer: { port: 9194 },
    admin: { port: 9646 },
    protocols: [{ port: 5672, advertised: { port: 5672 } }],
    voters: [{ node: 7, peer: first }],
    join: [first],
  });
  expect(machine('voters=7@a:1,8@b:1').worker(1)).toMatchObject({ voters: [{ node: 7 }, { node: 8 }], join: [first] });
  expect(machine('join=gone:1').worker(1)).toMatchObject({ voters: [], join: [first, { host: 'gone' }] });
});

it('moves advertised ports and all listeners by the step', () => {
  const worker = machine(`worker.port.step=10 advertised.peer.port=20000 listeners=A://[::1]:1000,B://h1:2000
    advertised.listeners=B://out:3000 listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT`).worker(3);
  expect(worker.listeners).toMatchObject([
    { host: '::1', port: 1030, advertised: { port: 1030 } },
    { host: 'h1', port: 2030, advertised: { host: 'out', port: 3030 } },
  ]);
  expect(worker.peer).toMatchObject({ port: 9222, advertised: { port: 20_030 } });
});

it('divides the memory budget and the buffers that are set', () => {
  const worker = machine('tail.max.bytes=400').worker(0);
  expect([setting(worker, 'memory.budget.bytes'), setting(worker, 'tail.max.bytes')]).toEqual([`${2 * GIB}`, '100']);
  expect(worker.settings.find(({ key }) => key === 'queued.max.request.bytes').place).toBe('default');
});

it.each([
  ['peer.port=9094', 'listener PLAINTEXT of worker 2 and peer.port of worker 0 are both 9094'],
  ['protocols=amqp amqp.port=9647', 'admin.port of worker 3 and amqp.port are both 9647'],
  ['advertised.kafka.port=65534', 'of worker 2 would be 65536'],
  ['voters=7@a:1,3007@b:1', 'worker 3 would have node id 3007'],
  ['node.id=2147483000', 'too high for 4 workers'],
])('refuses %s', (text, problem) => expect(machine(text).problems).toContain(problem));

it('refuses too little memory, and counts that are none', () => {
  expect(machine('', 4, GIB - 1).problems).toContain('4 workers need a memory budget of 1024 MiB');
  for (const text of ['0', '65', '1.5', 'all'])
    expect(settingsOf(`workers=${text}`).problems.join()).toContain('from 1 to 64, or auto');
});

it('fits auto to cores, memory and the peer limit, but never below the existing count', () => {
  const auto = (cores, gibs, existing = 1, voters = 3) =>
    autoWorkerCount({ voters: Array.from({ length: voters }) }, { cores, memoryBytes: gibs * GIB, existing });
  expect([auto(16, 64), auto(2.5, 64), auto(0.5, 64), auto(16, 2), auto(192, 512)]).toEqual([16, 2, 1, 4, 64]);
  expect([auto(2, 64, 8), auto(192, 512, 1, 5), auto(4, 64, 1, 0)]).toEqual([8, 51, 4]);
});

it('reads the wait for a core and the throttled time, or says that they are unknown', () => {
  const waits = ['7 2500000000 3\n', '0 0 0\n', ''].map((text) => coreWaitSeconds(() => text));
  expect(waits).toEqual([2.5, null, null]);
  const throttled = (groups, files) =>
    throttledSeconds((path) =>
      path === '/proc/self/cgroup' ? groups : (files[path.replace('/sys/fs/cgroup', '')] ?? ''),
    );
  const stats = { '/a/cpu.stat': 'nr_throttled 4\nthrottled_usec 1500000\n', '/a/b/cpu.stat': 'throttled_usec 0\n' };
  expect(throttled('0::/a/b\n', { ...stats, '/a/cpu.max': '50000 100000\n' })).toBe(1.5);
  expect(throttled('0::/a/b\n', stats)).toBeNull();
  const quota = { '/cpu/cpu.cfs_quota_us': '50000\n', '/cpu/cpu.cfs_period_us': '100000\n' };
  expect(throttled('4:cpu:/\n', { ...quota, '/cpu/cpu.stat': 'throttled_time 3000000000\n' })).toBe(3);
});

it('finds the lowest CPU quota of the cgroup and its ancestors', () => {
  const cores = (groups, files) =>
    cgroupCores((path) => (path === '/proc/self/cgroup' ? groups : (files[path.replace('/sys/fs/cgroup', '')] ?? '')));
  expect(cores('0::/\n', { '/cpu.max': '250000 100000\n' })).toBe(2.5);
  expect(cores('0::/a/b\n', { '/a/cpu.max': '200000 100000\n', '/a/b/cpu.max': 'max 100000\n' })).toBe(2);
  const version1 = (quota) => ({ '/cpu/cpu.cfs_quota_us': `${quota}\n`, '/cpu/cpu.cfs_period_us': '100000\n' });
  expect(cores('5:cpuset:/\n4:cpu,cpuacct:/docker/x\n', version1(300_000))).toBe(3);
  expect([cores('4:cpu,cpuacct:/\n', version1(-1)), cores('', {})]).toEqual([Infinity, Infinity]);
});
