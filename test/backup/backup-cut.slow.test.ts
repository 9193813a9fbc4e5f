/** The cluster's side of a backup: the cut, the pause of commits, the hold, and reads through failures. */
import { describe, expect, it } from 'vitest';
import { SimBackupStore } from '../../chaos/backup/sim-backup-store.ts';
import { SimCluster } from '../../chaos/cluster/index.ts';
import type { SimClusterOptions } from '../../chaos/cluster/index.ts';
import { nodeId, present } from '../../raft/index.ts';
import { createBackup } from '../../src/backup/index.ts';
import type { CreateOptions } from '../../src/backup/index.ts';
import { AdminClient, beginBackup, deleteRecords, isTopicDeleted, Producer } from '../../src/client/index.ts';
import type { BackupSession, CutPartition, NewTopic } from '../../src/client/index.ts';
import { decodeImage } from '../../src/cluster/metadata/index.ts';
import { API_TABLE, errorName } from '../../src/kafka-wire/index.ts';
import { PAUSE, RESUME } from '../../src/partition/backup/cut-participant.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { checkNode } from '../../src/protocols/http/inspection/node-checks.ts';
import { readRecords, refuseCompressed } from '../../storage/batch/index.ts';

const COMPACTED = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01', 'segment.ms': '100' };

async function open(options: Partial<SimClusterOptions>, topic: Partial<NewTopic> = {}) {
  const cluster = new SimCluster({ seed: 1, nodes: 3, ...options });
  await cluster.startAll();
  const client = cluster.client('operator', { callTimeoutMs: 8000 });
  const admin = new AdminClient(client);
  await cluster.wait(admin.createTopic({ name: 't', partitions: 1, replicationFactor: null, configs: {}, ...topic }));
  await cluster.wait(
    admin.alterConfigs({ kind: 'broker', node: null }, [{ key: 'log.cleaner.backoff.ms', value: '200' }]),
  );
  const producer = new Producer(cluster.client('producer'));
  const send = (value: string) =>
    producer.send({ topic: 't', partition: 0, key: Buffer.from('key'), value: Buffer.from(value) });
  const write = async (...values: string[]): Promise<void> => {
    for (const value of values) await cluster.wait(send(value));
  };
  const leader = (): number => present(cluster.leader('t', 0), 'a leader');
  const replica = () => present(cluster.replica(leader(), 't', 0), 'a replica');
  const backupClient = cluster.client('backup', { callTimeoutMs: 8000 });
  const begin = (holdMs = 2000) => cluster.wait(beginBackup(backupClient, { holdMs }));
  const trim = (offset: number) => Promise.allSettled([deleteRecords(client, [{ topic: 't', partition: 0, offset }])]);
  const copy = (session: BackupSession, from?: number) => cluster.wait(valuesOf(session, from));
  return { cluster, client, admin, send, write, leader, replica, begin, trim, copy };
}

const partitionOf = ({ cut }: BackupSession): CutPartition =>
  present(
    cut.partitions.find(({ topic }) => topic === 't'),
    't-0',
  );

/** One batch at a time. */
async function valuesOf(session: BackupSession, from = partitionOf(session).logStart): Promise<readonly string[]> {
  const partition = partitionOf(session);
  if (from >= partition.end) return [];
  const { records, next } = await session.read(partition, from, 1);
  const read = readRecords(records, refuseCompressed, 1e6);
  if (read.kind === 'refused') throw new Error(read.detail);
  const values = read.header.control ? [] : read.records.map(({ value }) => Buffer.from(value ?? []).toString());
  return [...values, ...(await valuesOf(session, next))];
}

describe.each(['isr', 'quorum'])('a cut of a topic with replication=%s', (replication) => {
  it('has what was acknowledged before it, and is read through the loss of the leader', async () => {
    const { cluster, write, begin, copy, leader } = await open({}, { configs: { replication } });
    await write('a', 'b');
    const session = await begin();
    await write('c');
    expect(decodeImage(session.cut.metadata)).toMatchObject({ image: { clusterId: session.cut.clusterId } });
    cluster.kill(leader());
    expect(await copy(session)).toEqual(['a', 'b']);
    await cluster.wait(session.end('completed'));
    expect(await copy(await begin())).toEqual(['a', 'b', 'c']);
    expect(cluster.image()?.backups.lastCompleted).toBe(session.cut.time);
  });

  it('commits nothing while paused, and resumes by itself if the caller dies', async () => {
    const { cluster, write, send, leader, replica } = await open({}, { configs: { replication } });
    await write('a');
    const { rpc } = present(cluster.node(leader()), 'the leader').node;
    const before = replica().highWatermark;
    await cluster.wait(rpc.call(nodeId(leader()), PAUSE, { token: 'dies', leaseMs: 500 }));
    await cluster.wait(rpc.call(nodeId(leader()), PAUSE, { token: 'overlaps', leaseMs: 500 }));
    const sent = send('b');
    await cluster.wait(rpc.call(nodeId(leader()), RESUME, { token: 'overlaps' }));
    await cluster.run(400);
    expect([replica().logEnd, replica().highWatermark]).toEqual([before + 1, before]);
    await cluster.wait(sent, 200);
    expect(await cluster.wait(rpc.call(nodeId(leader()), RESUME, { token: 'dies' }))).toMatchObject({
      value: { wasPaused: false },
    });
  });
});

describe('the hold of a backup', () => {
  it('delays DeleteRecords, also at a new leader, until the partition is released', async () => {
    const { cluster, write, begin, copy, trim, leader, replica } = await open({});
    await write('a', 'b');
    const session = await begin();
    await cluster.wait(cluster.stop(leader()));
    const trimmed = trim(2);
    await cluster.run(2500);
    expect(await copy(session)).toEqual(['a', 'b']);
    session.release(partitionOf(session));
    expect(await cluster.wait(trimmed)).toMatchObject([{ status: 'fulfilled' }]);
    expect(replica().firstOffset).toBe(2);
  });

  it('delays compaction until the backup ends', async () => {
    const { cluster, write, begin, copy, replica } = await open({ nodes: 1 }, { configs: COMPACTED });
    await write('old');
    const session = await begin();
    await write('new');
    await cluster.run(3000);
    expect(await copy(session)).toEqual(['old']);
    await cluster.wait(session.end('failed'));
    await cluster.until(() => replica().replica.log.compactedEnd === 2, 5000, 'compaction');
    expect(cluster.image()?.backups).toEqual({ holds: [], lastCompleted: null });
  });

  it('expires when its client is cut off, and a later read says so', async () => {
    const { cluster, write, begin, copy, replica } = await open({ nodes: 1 }, { configs: COMPACTED });
    await write('old');
    const session = await begin();
    await write('new');
    const link = cluster.world.network.links.link(cluster.clientMachine('backup').index, cluster.machine(1).index);
    link.blocked = true;
    await cluster.until(() => replica().replica.log.compactedEnd === 2, 8000, 'compaction');
    cluster.heal();
    await expect(copy(session)).rejects.toThrow('compacted past the cut, because the hold of the backup expired');
  });

  it('is needed by a copy that lasts longer than a tombstone', async () => {
    const configs = { ...COMPACTED, 'delete.retention.ms': '100', 'min.compaction.lag.ms': '8000' };
    const { cluster, client, write, begin, copy, replica } = await open({ nodes: 1 }, { configs });
    const producer = new Producer(client);
    const put = (key: string, value: Buffer | null) =>
      cluster.wait(producer.send({ topic: 't', partition: 0, key: Buffer.from(key), value }));
    await put('deleted', Buffer.from('old'));
    await put('deleted', null);
    for (const value of 'abc') {
      await cluster.run(1500);
      await write(value);
    }
    const session = await begin();
    expect((await cluster.wait(session.read(partitionOf(session), 0, 1))).next).toBe(1);
    const link = cluster.world.network.links.link(cluster.clientMachine('backup').index, cluster.machine(1).index);
    link.blocked = true;
    await cluster.until(() => replica().replica.log.compactedEnd === 5, 20_000, 'compaction');
    cluster.heal();
    await expect(copy(session, 1)).rejects.toThrow('because the hold of the backup expired');
  });

  it('expires while the command hangs on its store', async () => {
    const { cluster, client, write } = await open({ nodes: 1 });
    await write('a');
    const { clock, crypto } = cluster.clientPorts('store');
    let isHung = false;
    const store = new SimBackupStore(clock, (_call, key) => {
      isHung ||= key.startsWith('chunks/');
      return isHung ? new Promise(() => undefined) : undefined;
    });
    const begin: CreateOptions['begin'] = (isAlive) => beginBackup(client, { holdMs: 10_000, isAlive });
    void createBackup({ store, clock, crypto, encryption: null, begin });
    await cluster.run(60_000);
    expect(cluster.image()?.backups.holds).toHaveLength(1);
    await cluster.until(() => cluster.image()?.backups.holds.length === 0, 30_000, 'the hold to expire');
  });

  it('is lifted by a full disk, and a read of removed records names the node', async () => {
    const { cluster, write, send, begin, copy, trim, replica } = await open({ nodes: 1 });
    await write('a', 'b');
    const session = await begin();
    void trim(1);
    await cluster.run(100);
    const undo = cluster
      .machine(1)
      .disk.inject({ operation: 'write', path: '/logs/t-0', error: 'full', times: Infinity });
    void Promise.allSettled([send('c')]);
    await cluster.until(() => replica().firstOffset === 1, 30_000, 'the log start to move');
    undo();
    await expect(copy(session)).rejects.toThrow(
      'offsets 0 to 0 were removed before they were copied, because node 1 ran low',
    );
    expect(await copy(session, 1)).toEqual(['b']);
  });
});

it('shows the last successful backup in a metric and in doctor', async () => {
  const { cluster, client, begin } = await open({ nodes: 1 });
  const { node } = present(cluster.node(1), 'the node');
  const measured = {
    disk: { fsyncMs: 1, freeBytes: 2 ** 40, totalBytes: 2 ** 40 },
    eventLoopLagMs: 0,
    descriptorLimit: 65_536,
  };
  const shown = () => [
    ...new NodeView(node, () => true).metrics().flatMap(({ name, value }) => (name.includes('backup') ? value : [])),
    ...checkNode(node, measured).flatMap(({ check, severity, message }) =>
      check === 'backups' ? `${severity}: ${message}` : [],
    ),
  ];
  expect(shown()).toEqual([]);
  await cluster.wait(client.any(API_TABLE.backupEnd.schema, { backupId: 'old', completed: 1000 }));
  expect(shown()).toEqual([1, expect.stringMatching(/^warning: the last successful backup is \d{6}\.\d hours old$/)]);
  const session = await begin();
  expect(shown()).toContain('ok: a backup is running; retention and compaction wait for it');
  await cluster.wait(session.end('completed'));
  expect(shown()).toEqual([session.cut.time / 1000, expect.stringMatching(/^ok: the last successful/)]);
  await cluster.wait(client.any(API_TABLE.backupEnd.schema, { backupId: 'future', completed: 2 ** 52 }));
  expect(cluster.image()?.backups.lastCompleted).toBeLessThanOrEqual(node.options.ports.clock.wallNow());
});

describe('a backup that cannot be made', () => {
  it('names a partition without a leader, and leaves no hold', async () => {
    const { cluster, write, begin, leader } = await open({}, { replicationFactor: 1 });
    await write('a');
    await cluster.wait(cluster.stop(leader()));
    await expect(begin(60_000)).rejects.toThrow('t-0 has no leader');
    expect(cluster.image()?.backups.holds).toEqual([]);
  });

  it('notices records that an unclean election replaced', async () => {
    const configs = { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' };
    const { cluster, client, write, begin, copy } = await open(
      { nodes: 3, voters: 1 },
      { assignments: [[2, 3]], configs },
    );
    await write('a');
    await cluster.wait(cluster.stop(3));
    await write('lost');
    const session = await begin();
    cluster.kill(2);
    cluster.launch(3);
    await cluster.wait(new Producer(client).send({ topic: 't', partition: 0, key: null, value: Buffer.from('other') }));
    await expect(copy(session)).rejects.toThrow('lost committed records below offset 2 in an unclean election');
  });

  it('refuses bad requests, and tells a deleted topic from other errors', async () => {
    const { cluster, client, admin, write, begin, copy } = await open({ nodes: 1 });
    await write('a');
    const session = await begin();
    await expect(begin(1)).rejects.toThrow('a hold lasts 1000 to 600000 ms, not 1');
    for (const from of [-1, 1])
      await expect(cluster.wait(session.read(partitionOf(session), from, 1))).rejects.toThrow('INVALID_REQUEST');
    const codes: unknown[] = [];
    for (const backupId of ['a b', ...'12345678'])
      codes.push(
        errorName((await cluster.wait(client.any(API_TABLE.backupBegin.schema, { backupId, holdMs: 9000 }))).errorCode),
      );
    expect(codes).toEqual(['INVALID_REQUEST', ...Array(7).fill('NONE'), 'INVALID_REQUEST']);
    await cluster.wait(admin.deleteTopic('t'));
    await expect(copy(session)).rejects.toSatisfy(isTopicDeleted);
  });
});
