/** Throughput, latency and lag as a scrape reports them. */
import { expect, it } from 'vitest';
import { deleteRecords, GroupAdmin, Producer } from '../../../src/client/index.ts';
import { Traffic } from '../../../src/partition/traffic.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';
import { LatencyHistogram } from '../../../storage/index.ts';
import { tell } from '../../rigs/story.ts';

async function scrape(cluster, node) {
  const view = new NodeView(cluster.node(node).node, () => true);
  await cluster.wait(view.refreshMetrics());
  return (name, labels = {}) =>
    view
      .metrics()
      .filter((sample) => sample.name + (sample.suffix ?? '') === `flotilla_${name}`)
      .filter((sample) => Object.entries(labels).every(([key, value]) => sample.labels[key] === value))
      .map(({ value }) => value);
}

it('reports the lag of a partition on another node, and omits it while that node is down', async () => {
  await tell({}, async (stage) => {
    const { cluster } = stage;
    const groups = new GroupAdmin(cluster.client('groups'));
    const coordinator = await cluster.wait(groups.coordinator('g'));
    const leader = (coordinator % 3) + 1;
    await stage.topic('t', { partitions: 3, replicationFactor: 1 });
    const { index: partition } = cluster
      .image()
      .topicsByName.get('t')
      .partitions.find((each) => each.leader === leader);
    const producer = new Producer(cluster.client('producer'), {});
    for (let sent = 0; sent < 5; sent += 1)
      await cluster.wait(producer.send({ topic: 't', partition, key: null, value: Buffer.from('x') }));
    await cluster.wait(groups.commit('g', [{ topic: 't', partition, offset: 2 }]));

    const atLeader = await scrape(cluster, leader);
    expect(atLeader('produced_records_total', { topic: 't' })).toEqual([5]);
    expect(atLeader('produced_bytes_total', { topic: 't' })).toEqual([
      cluster.replica(leader, 't', partition).replica.log.sizeBytes,
    ]);
    expect(atLeader('request_duration_seconds_bucket', { api: 'Produce', le: '+Inf' })).toEqual([5]);
    expect(atLeader('request_duration_seconds_sum', { api: 'Produce' })[0]).toBeGreaterThan(0);
    expect(atLeader('consumer_lag_records')).toEqual([]);
    expect((await scrape(cluster, coordinator))('consumer_lag_records', { group: 'g', topic: 't' })).toEqual([3]);
    await cluster.wait(
      producer.send({ topic: 't', partition: (partition + 1) % 3, key: null, value: Buffer.from('x') }),
    );
    const lags = async () => {
      const samples = await scrape(cluster, coordinator);
      return [samples('consumer_lag_records'), samples('consumer_uncommitted_records')];
    };
    expect(await lags(), 'with a partition that the group may not read').toEqual([[3], [1]]);
    await cluster.wait(deleteRecords(cluster.client('trimmer'), [{ topic: 't', partition, offset: 4 }]));
    expect(await lags(), 'with a commit before the log start').toEqual([[1], [1]]);

    cluster.kill(leader);
    const degraded = await scrape(cluster, coordinator);
    expect(degraded('consumer_lag_records')).toEqual([]);
    expect(degraded('consumer_lag_omitted')).toEqual([1]);
  });
});

it('counts a duration in the first bucket whose bound it does not exceed', () => {
  const histogram = new LatencyHistogram();
  for (const ms of [0, 0.25, 0.5, 30_000, 30_001]) histogram.record(ms);
  expect([...histogram.counts]).toEqual([2, 1, ...Array(12).fill(0), 1, 1]);
  expect(histogram.sumMs).toBe(60_001.75);
});

it('limits the topics with their own counters and frees those of deleted topics', () => {
  const traffic = new Traffic();
  for (let index = 0; index < 1500; index += 1) traffic.of(`t${index}`).producedRecords += 1;
  expect(traffic.topics.size).toBe(1001);
  for (let index = 1; index < 1500; index += 1) traffic.drop(`t${index}`);
  traffic.of('new');
  expect([...traffic.topics].map(([name, each]) => [name, each.producedRecords])).toEqual([
    ['t0', 1],
    ['(other)', 500],
    ['new', 0],
  ]);
});
