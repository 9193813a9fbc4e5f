/** A get reports an empty queue only if the queue's leaders have said so. */
import { expect, it, vi } from 'vitest';
import { bodies, routingStory } from '../../rigs/routing-rig.ts';

it('a get waits for a leader that fails after it has counted the messages', () =>
  routingStory({}, async ({ cluster, connect, ok, rig }) => {
    await ok(connect(1).publish('', await connect(1).queue('q')));
    const leader = cluster.leader('q', 0);
    const home = (leader % 3) + 1;
    const client = connect(home);
    const { leaders } = rig.node(home).queues;
    const leaderOf = leaders.leaderOf.bind(leaders);
    const leaderless = { kind: 'error', code: 'unavailable', message: 'no leader' } as const;
    const getDuring = async (outageMs: number) => {
      const spy = vi.spyOn(leaders, 'leaderOf').mockReturnValue(leaderless).mockImplementationOnce(leaderOf);
      const fetched = client.session.get('q');
      await cluster.run(outageMs);
      spy.mockRestore();
      return cluster.wait(fetched);
    };
    expect(await getDuring(35_000)).toMatchObject({ code: 'unavailable' });
    expect(bodies([(await getDuring(5000)).value.delivery])).toEqual(['q']);
  }));

it('a get waits for a slow commit', () =>
  routingStory({}, async ({ cluster, connect, ok, rig }) => {
    await rig.queue('q', { replication: 'quorum' }, { replicationFactor: 2 });
    await ok(rig.send('q', 'a'));
    const { leader, replicas } = cluster.record('q', 0);
    const follower = cluster.machine(replicas.find((node) => node !== leader));
    follower.pause();
    const fetched = connect(leader).session.get('q');
    await cluster.run(4000);
    follower.resume();
    const { delivery } = await ok(fetched);
    expect([bodies([delivery]), delivery.attempts]).toEqual([['a'], 1]);
  }));
