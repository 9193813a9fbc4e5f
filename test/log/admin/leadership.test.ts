/** Leadership events, transfer and the preferred leader, on the simulator. */
import { describe, expect, it } from 'vitest';
import type { Leadership } from '../../../src/log/admin/index.ts';
import type { Log } from '../../../src/log/open-log.ts';
import { bytes, contents, SimNodes } from '../harness.ts';

describe('leadership events', () => {
  it('give each leader a higher term, and abort its signal when it is cut off or closes', async () => {
    const nodes = new SimNodes('events');
    const logs = await nodes.openAll();
    const reigns: Leadership[] = [];
    for (const log of logs) log.onLeadership((event) => void (event.isLeader && reigns.push(event)));
    const unsubscribed: Leadership[] = [];
    logs[0].onLeadership((event) => unsubscribed.push(event))();
    await nodes.run(logs[0].transferLeadership(1));
    const first = logs[0].leadership();
    nodes.world.network.isolate(nodes.machine(1));
    await nodes.world.runFor(4000);
    expect(first.signal.aborted).toBe(true);
    expect(logs[0].leadership()).toMatchObject({ leader: null, isLeader: false });
    const second = reigns.at(-1) as Leadership;
    expect([second.leader === 1, second.signal.aborted]).toEqual([false, false]);
    nodes.world.network.heal();
    await nodes.world.runFor(3000);
    const closing = logs[(second.leader as number) - 1] as Log;
    await nodes.run(closing.close());
    expect(second.signal.reason).toMatchObject({ code: 'closed' });
    expect(closing.status()).toMatchObject({ role: 'stopped', leader: null });
    await nodes.world.runFor(1000);
    const terms = reigns.map(({ term }) => term);
    expect(terms).toEqual([...new Set(terms)].sort((left, right) => left - right));
    expect(reigns.filter(({ signal }) => !signal.aborted)).toHaveLength(1);
    expect(unsubscribed).toEqual([]);
  });

  it('tell a late listener who leads', async () => {
    const nodes = new SimNodes('late', 1);
    const log = await nodes.open(1);
    await nodes.run(log.append(bytes('x')));
    expect(await nodes.run(new Promise((resolve) => log.onLeadership(resolve)))).toMatchObject({
      leader: 1,
      term: 1,
      isLeader: true,
    });
  });
});

describe('a transfer', () => {
  it('works from any node to any voter, and fails no write', async () => {
    const nodes = new SimNodes('transfer');
    const logs = await nodes.openAll();
    const written: string[] = [];
    for (const [from, log] of logs.entries()) {
      for (const to of [1, 2, 3, 3]) {
        written.push(`${from} to ${to}`);
        const [leader] = await nodes.run(
          Promise.all([log.transferLeadership(to), logs[0].append(bytes(`${from} to ${to}`))]),
        );
        expect([leader, log.leadership().leader]).toEqual([to, to]);
      }
    }
    expect([1, 2]).toContain(await nodes.run(logs[0].transferLeadership()));
    expect(await nodes.run(contents(logs[1]))).toEqual(written);
  });

  it('to a node that hangs is given up, and writes resume', async () => {
    const nodes = new SimNodes('hanging');
    const [log] = await nodes.openAll();
    await nodes.run(log.transferLeadership(1));
    await nodes.world.runFor(500);
    nodes.machine(2).pause();
    expect((await nodes.failure(log.transferLeadership(2))).message).toBe('node 2 did not take over; node 1 leads');
    await nodes.run(log.append(bytes('x')));
  });
});

describe('the preferred leader', () => {
  it('takes over, and again after each restart, until the preference is cleared', async () => {
    const nodes = new SimNodes('preferred');
    const [log] = await nodes.openAll();
    await nodes.run(log.transferLeadership(1));
    await nodes.run(log.setPreferredLeader(3));
    for (let round = 0; round < 2; round += 1) {
      await nodes.world.runFor(6000);
      expect(log.status()).toMatchObject({ leader: 3, preferredLeader: 3 });
      nodes.machine(3).kill();
      await nodes.run(log.append(bytes('without it')));
      await nodes.open(3);
    }
    await nodes.world.runFor(10_000);
    expect((await nodes.failure(log.transferLeadership(1))).message).toContain('node 3 is the preferred leader');
    await nodes.run(log.setPreferredLeader(null));
    await nodes.run(log.transferLeadership(1));
    await nodes.world.runFor(10_000);
    expect(log.status()).toMatchObject({ leader: 1, preferredLeader: null });
  });
});
