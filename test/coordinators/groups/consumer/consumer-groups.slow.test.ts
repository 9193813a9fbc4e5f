/** Stories about consumer groups of KIP-848: coordinators and members die, members come and go, and no commit is lost. */
import { describe, expect, it } from 'vitest';
import type { HeartbeatMember, HeartbeatMemberOptions, Stage } from '../../../../chaos/workload/index.ts';
import { tell } from '../../../rigs/story.ts';

const TOPIC = { topic: 't', partitions: 6 };

class Troupe {
  readonly members: HeartbeatMember[] = [];
  readonly #stage: Stage;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async begin(count: number): Promise<this> {
    await this.#stage.topic('t', { partitions: TOPIC.partitions });
    this.#stage.writer({ ...TOPIC, idempotent: true, everyMs: 20 }).start();
    for (let index = 0; index < count; index += 1) this.add();
    await this.shared(count);
    return this;
  }

  add(options: Partial<HeartbeatMemberOptions> = {}): HeartbeatMember {
    const member = this.#stage.heartbeater({ ...TOPIC, ...options }).start();
    this.members.push(member);
    return member;
  }

  get epochs(): readonly (number | undefined)[] {
    return this.members.map(({ share }) => share?.epoch);
  }

  /** All partitions are held, by `count` members, as evenly as can be, and commits go on. */
  async shared(count: number, withinMs = 20_000): Promise<void> {
    const { cluster } = this.#stage;
    const group = this.#stage.group('h');
    const even = (): boolean => {
      const held = this.members.map(({ share }) => share?.partitions ?? []).filter(({ length }) => length > 0);
      const sizes = held.map(({ length }) => length);
      return (
        held.length === count &&
        new Set(held.flat()).size === TOPIC.partitions &&
        Math.max(...sizes) - Math.min(...sizes) <= 1
      );
    };
    await cluster.until(even, withinMs, `${count} members share the partitions`);
    const { commits } = group;
    await cluster.until(() => group.commits > commits + 20, withinMs, 'commits go on');
    // Nobody was silent for too long while it still read.
    expect(group.ownership).toMatchObject({ fenced: 0, overlaps: 0 });
  }
}

describe('a consumer group of KIP-848', () => {
  it('shares partitions among members that come and go, one partition at a time', async () => {
    await tell({}, async (stage) => {
      const troupe = await new Troupe(stage).begin(1);
      troupe.add();
      await troupe.shared(2);
      troupe.add({ regex: 't|nothing-else' });
      await troupe.shared(3);
      await stage.cluster.wait(troupe.members[0]?.leave() ?? Promise.resolve());
      await troupe.shared(2);
      await stage.end();
    });
  });

  it('goes on after its coordinator was killed, with the same epochs and from what it had committed', async () => {
    await tell({}, async (stage) => {
      const { cluster } = stage;
      const troupe = await new Troupe(stage).begin(3);
      const { epochs } = troupe;
      for (let partition = 0; partition < 3; partition += 1) {
        const leader = cluster.leader('__consumer_offsets', partition);
        if (leader === null || cluster.dead().length > 0) continue;
        cluster.kill(leader);
        await troupe.shared(3);
        await cluster.wait(cluster.start(leader));
        await cluster.untilReady();
      }
      expect(troupe.epochs).toEqual(epochs);
      await stage.end();
    });
  });

  it('gives the partitions of a member that vanished to the others when its session is over', async () => {
    await tell({}, async (stage) => {
      const troupe = await new Troupe(stage).begin(3);
      troupe.members[1]?.stop();
      await troupe.shared(2);
      await stage.end();
    });
  });

  it('keeps the partitions of a static member that comes back under another id', async () => {
    await tell({}, async (stage) => {
      const troupe = await new Troupe(stage).begin(1);
      const fixed = troupe.add({ instanceId: 'fixed' });
      await troupe.shared(2);
      const { share } = fixed;
      await stage.cluster.wait(fixed.leave());
      await stage.cluster.run(2_000);
      fixed.start();
      await troupe.shared(2);
      expect(fixed.share).toEqual(share);
      await stage.end();
    });
  });

  it('loses no commit when all machines lose power', async () => {
    await tell({}, async (stage) => {
      const { cluster } = stage;
      const troupe = await new Troupe(stage).begin(2);
      for (const number of cluster.numbers()) cluster.powerLoss(number, 'lose-all');
      cluster.startDead();
      await cluster.untilReady();
      await troupe.shared(2, 30_000);
      await stage.end();
    });
  });
});
