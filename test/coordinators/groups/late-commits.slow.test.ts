/** A commit that is delayed on its way never overwrites what was committed after it. */
import { expect, it } from 'vitest';
import { GroupAdmin } from '../../../src/client/index.ts';
import { CommitArrivals } from '../../../src/coordinators/groups/offsets/commit-arrivals.ts';
import { GroupOffsets } from '../../../src/coordinators/pull-groups/offsets.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { tell } from '../../rigs/story.ts';
import { starve } from '../../storage/scheduler-rig.ts';

/** `commit` takes the offsets by partition, and resolves to their error codes. */
async function prepare(stage) {
  const { cluster } = stage;
  await stage.topic('t', { partitions: 2 });
  const reader = new GroupAdmin(cluster.client('reader'));
  await cluster.wait(reader.offsets('g'));
  const { id: topicId } = cluster.image().topicsByName.get('t');
  const connect = async (name) => {
    const client = cluster.client(name);
    await cluster.wait(client.topic('t'));
    await cluster.wait(client.on(1, API_TABLE.metadata.schema, { topics: [] }));
    return client;
  };
  const commit = async (client, offsets) => {
    const partitions = offsets.map((committedOffset, partitionIndex) => ({ partitionIndex, committedOffset }));
    const request = { groupId: 'g', topics: [{ name: 't', topicId, partitions }] };
    const { topics } = await client.on(1, API_TABLE.offsetCommit.schema, request, 60_000);
    return topics[0].partitions.map(({ errorCode }) => errorCode);
  };
  const stored = async () =>
    (await cluster.wait(reader.offsets('g'))).map(({ partition, offset }) => [partition, offset]);
  return { connect, commit, stored };
}

it.each([
  { isClosed: true, later: 20 },
  { isClosed: false, later: 20 },
  { isClosed: true, later: 3 },
  { isClosed: true, later: null },
])('commits that wait on their connection give way to a later change: %j', ({ isClosed, later }) =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    const { connect, commit, stored } = await prepare(stage);
    const old = await connect('old');
    await cluster.wait(commit(old, [5, 5]));
    const connections = cluster.node(1).node.clients.connections.list();
    const releases = connections.map(({ budget }) => starve(budget));
    const outcomes = Promise.allSettled([commit(old, [10, 10]), commit(old, [11, 11])]);
    await cluster.run(100);
    if (isClosed) old.close();
    await cluster.run(100);
    const next = await connect('next');
    await cluster.wait(
      later === null ? new GroupAdmin(next).deleteOffsets('g', [{ topic: 't', partition: 0 }]) : commit(next, [later]),
    );
    for (const release of releases) release();
    await cluster.run(1000);
    expect(await stored()).toEqual([...(later === null ? [] : [[0, later]]), [1, 11]]);
    expect((await outcomes).map(({ value }) => value)).toEqual(Array(2).fill(isClosed ? undefined : [0, 0]));
    await cluster.wait(commit(isClosed ? next : old, [1, 1]));
    expect((await stored()).map(([, offset]) => offset)).toEqual([1, 1]);
  }),
);

it('what is older than the term, or than the arrivals that are remembered, cannot be put in order', () => {
  const arrivals = new CommitArrivals(100);
  expect([arrivals.canOrder(99), arrivals.canOrder(100)]).toEqual([false, true]);
  for (let index = 0; index < 20_000; index += 1) arrivals.note(`${index}`, 200 + index);
  expect([arrivals.canOrder(10_198), arrivals.canOrder(10_199)]).toEqual([false, true]);
  expect([arrivals.isSuperseded('10000', 10_199), arrivals.isSuperseded('10000', 10_200)]).toEqual([true, false]);
});

it("a RocketMQ offset that waits on one node gives way to the next node's, and a consumer can still go back", () =>
  tell({ nodes: 3 }, async (stage) => {
    const { cluster } = stage;
    const { stored } = await prepare(stage);
    const { id } = cluster.image().topicsByName.get('t');
    const [first, second] = [1, 2, 3].map((node) => new GroupOffsets(cluster.node(node).node));
    const note = (offsets, offset) => offsets.note({ group: 'g', topic: 't', partition: 0, offset }, id, null);
    note(first, 10);
    await cluster.run(200);
    note(second, 20);
    await cluster.wait(second.flush('g'));
    await cluster.run(2000);
    expect(await stored()).toEqual([[0, 20]]);
    note(first, 30);
    const writing = first.flush('g');
    await Promise.resolve();
    note(first, 4);
    await cluster.wait(writing);
    await cluster.run(2000);
    expect(await stored()).toEqual([[0, 4]]);
  }));
