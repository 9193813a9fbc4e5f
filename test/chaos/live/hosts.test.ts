/** The parts of `chaos live --hosts` that need no namespaces: options, packet filters, measurements and the verdict. */
import { describe, expect, it } from 'vitest';
import { LASTING_FAULT_NAMES, LASTING_FAULTS } from '../../../chaos/lasting/faults.ts';
import type { LastingFaultName } from '../../../chaos/lasting/faults.ts';
import { HostFaults } from '../../../chaos/live/hosts/host-faults.ts';
import { requireTools } from '../../../chaos/live/hosts/namespaces.ts';
import { readHostsOptions } from '../../../chaos/live/hosts/options.ts';
import { tableOf, violationsOf } from '../../../chaos/live/hosts/results.ts';
import type { ClientResult, HostsResult } from '../../../chaos/live/hosts/results.ts';
import { Traffic } from '../../../chaos/live/hosts/traffic.ts';
import { seededRandom } from '../../../raft/index.ts';

describe('the command', () => {
  it.each([
    ['--faults kill', 'unknown fault kill'],
    ['--faults cut-link,cut-link', 'twice'],
    ['--minutes 1', "Unknown option '--minutes'"],
    ['--nodes 2', '--nodes'],
    ['--workers 0', '--workers'],
    ['--replication raft', 'use isr or quorum'],
  ])('refuses %s', (args, message) => {
    expect(() => readHostsOptions(['--hosts', ...args.split(' ')])).toThrow(message);
  });

  it('needs Linux', () => {
    expect(() => requireTools('darwin')).toThrow('needs Linux');
  });
});

describe('faults', () => {
  function inject(name: LastingFaultName) {
    const rules: Record<string, readonly string[]> = {};
    const messages: unknown[] = [];
    const faults = new HostFaults(
      { filter: (host, list) => void (rules[host] = list) },
      { send: (_node, message) => void messages.push(message) },
    );
    const target = { victim: 1, peer: 2, others: [2, 3], random: seededRandom(name) };
    for (const deed of LASTING_FAULTS[name].deeds(target)) faults.apply(deed);
    return { faults, rules, messages };
  }

  it.each(LASTING_FAULT_NAMES)('%s of the simulator has an effect on hosts, and leaves no rule', (name) => {
    const { faults, rules, messages } = inject(name);
    expect(Object.keys(rules).length + messages.length).toBeGreaterThan(0);
    faults.heal();
    expect(Object.values(rules).flat()).toEqual([]);
  });

  it('drops packets at the receiver, with a rule for each sender', () => {
    expect(inject('cut-one-way').rules).toEqual({ node2: ['ip saddr 192.0.2.1 drop'] });
    expect(inject('cut-from-peers').rules['node1']).toEqual(['ip saddr 192.0.2.2 drop', 'ip saddr 192.0.2.3 drop']);
  });
});

describe('traffic', () => {
  it('misses an acknowledged message until it is delivered and reread', async () => {
    const traffic = new Traffic('t', () => 0);
    await traffic.send(() => Promise.resolve());
    await traffic.send(() => Promise.reject(new Error('refused')));
    expect([traffic.acknowledged, traffic.missing]).toEqual([1, 1]);
    traffic.receive('1 x');
    expect(traffic.missing).toBe(0);
    const found = traffic.beginReread();
    expect(traffic.missing).toBe(1);
    found('1 x');
    expect(traffic.missing).toBe(0);
  });

  it('counts a pause that still lasts, and takes no redelivery for service', async () => {
    let now = 100;
    const traffic = new Traffic('t', () => now);
    await traffic.send((body) => Promise.resolve(traffic.receive(body)));
    now = 700;
    await traffic.send(() => Promise.resolve());
    traffic.receive('1 x');
    now = 1000;
    expect([traffic.longestPause('producer', 200), traffic.longestPause('consumer', 200)]).toEqual([500, 800]);
    expect([traffic.isServedSince(0), traffic.isServedSince(200)]).toEqual([true, false]);
  });
});

describe('the verdict', () => {
  const resultWith = (client: Partial<ClientResult>): HostsResult => ({
    fault: 'cut-link',
    target: 'node 1',
    clients: [
      { client: 'c', served: true, producerPauseMs: 0, consumerPauseMs: 0, acknowledged: 9, lost: 0, ...client },
    ],
    status: 'healthy',
    named: true,
    exits: [],
    loadAverage: 0,
  });

  it('marks a long pause, and passes', () => {
    const result = resultWith({ consumerPauseMs: 40_000 });
    expect(tableOf([result])).toMatch(/cut-link +c +yes +0\.0 s +\*40\.0 s +9 +0 +yes/);
    expect(violationsOf(result)).toEqual([]);
  });

  it('fails on loss, starvation, a silent status and an exit', () => {
    expect(violationsOf({ ...resultWith({ lost: 2, served: false }), named: false, exits: ['node 2 exited'] })).toEqual(
      [
        'c lost 2 acknowledged messages',
        'c was not served while the fault held',
        'cluster status does not name the fault: healthy',
        'node 2 exited',
      ],
    );
  });
});
