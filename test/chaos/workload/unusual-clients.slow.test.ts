/** Clients that are not as good clients are, on a cluster that is well: what they count, and what the history says afterwards. */
import { describe, expect, it } from 'vitest';
import {
  ALWAYS_BUSY,
  Pace,
  PatientClient,
  RudeClient,
  SequencedWriter,
  Stage,
  startWorkload,
  TopicRacer,
} from '../../../chaos/workload/index.ts';
import { quietWorkload } from './quiet-workload.ts';

async function begin(): Promise<Stage> {
  const stage = await new Stage({ seed: 'unusual clients', nodes: 3 }).open();
  await stage.topic('t', { partitions: 2 });
  return stage;
}

function optionsFor({ cluster }: Stage, name: string) {
  const { world } = cluster;
  const pace = new Pace(ALWAYS_BUSY, () => world.now());
  return { name, topic: 't', partitions: 2, random: world.random.fork(name), pace, everyMs: 20 };
}

describe('a sequenced writer', () => {
  it('has everything acknowledged, its repeats recognized, its gaps and old epochs refused', async () => {
    const stage = await begin();
    const writer = new SequencedWriter(stage.cluster, stage.history, optionsFor(stage, 'sequenced'));
    stage.workers.push(writer.start());
    await stage.cluster.run(6000);
    await stage.quiet();
    expect(writer.recognized).toBeGreaterThan(10);
    const outcomes = new Map<string, number>();
    for (const { outcome } of stage.history.records()) {
      const reason = outcome.kind === 'failed' ? `${outcome.reason}, ${outcome.definite ? 'definite' : 'maybe'}` : '';
      const text = `${outcome.kind} ${reason}`.trim();
      outcomes.set(text, (outcomes.get(text) ?? 0) + 1);
    }
    // Of ids that were left behind with something under way.
    outcomes.delete('unknown');
    const refused = ['failed error 45, definite', 'failed error 47, definite'];
    expect([...outcomes.keys()].sort()).toEqual(['acked', ...refused]);
    expect(outcomes.get('acked')).toBeGreaterThan(100);
    await stage.end();
  });

  it('sends again what was under way when its leader died', async () => {
    const stage = await begin();
    const writer = new SequencedWriter(stage.cluster, stage.history, optionsFor(stage, 'sequenced'));
    stage.workers.push(writer.start());
    for (let round = 0; round < 2; round += 1) {
      await stage.cluster.run(2000);
      const leader = stage.cluster.leader('t', 0) ?? 0;
      stage.cluster.kill(leader);
      await stage.cluster.run(500);
      stage.cluster.startDead();
    }
    await stage.end();
    expect(stage.history.acked).toBeGreaterThan(100);
  });
});

describe('a rude client', () => {
  it('is closed or refused by every node, and writes nothing but what it left behind', async () => {
    const stage = await begin();
    const rude = new RudeClient(stage.cluster, stage.history, optionsFor(stage, 'rude'));
    stage.workers.push(rude.start());
    await stage.cluster.run(3000);
    expect(rude.refused).toBeGreaterThan(10);
    await stage.end();
    expect(rude.refused).toBeGreaterThan(20);
    expect(stage.history.sent).toBeGreaterThan(3);
  });
});

describe('patient clients', () => {
  it('are answered whatever they ask for, though a node dies', async () => {
    const stage = await new Stage({ seed: 'patient', nodes: 3 }).open();
    await startWorkload(stage, { ...quietWorkload(3), patient: true });
    await stage.cluster.run(5000);
    stage.cluster.kill(stage.cluster.leader('__consumer_offsets', 0) ?? 1);
    await stage.cluster.run(5000);
    await stage.end();
    const answers = new Map<string, number>();
    for (const worker of stage.workers)
      if (worker instanceof PatientClient)
        for (const [api, count] of worker.answers) answers.set(api, (answers.get(api) ?? 0) + count);
    const group = [
      'FindCoordinator',
      'JoinGroup',
      'SyncGroup',
      'Heartbeat',
      'OffsetCommit',
      'OffsetFetch',
      'LeaveGroup',
    ];
    const transaction = ['InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'EndTxn'];
    const others = ['Metadata', 'ListOffsets', 'Fetch', 'CreateTopics', 'DeleteTopics', 'DescribeTopicPartitions'];
    expect([...answers.keys()].sort()).toEqual([...group, ...transaction, ...others].sort());
    for (const [api, count] of answers) expect(count, api).toBeGreaterThan(1);
  });

  it('say so when a node owes them an answer: L3', async () => {
    const stage = await begin();
    const lifeOf = (node: number): string | null => stage.answererOf(node);
    const options = { ...optionsFor(stage, 'patient'), errand: 'reading', lifeOf } as const;
    stage.workers.push(new PatientClient(stage.cluster, options).start());
    await stage.cluster.run(1000);
    for (const { node } of stage.cluster.nodes())
      for (const partition of node.hosting.all()) partition.read = () => new Promise(() => undefined);
    await expect(stage.cluster.run(60_000)).rejects.toThrow(/L3: node \d did not respond to Fetch within 45000 ms/);
  });

  it('expect nothing of a node that stands still for a minute', async () => {
    const stage = await begin();
    const lifeOf = (node: number): string | null => stage.answererOf(node);
    const options = { ...optionsFor(stage, 'patient'), errand: 'reading', lifeOf } as const;
    const client = new PatientClient(stage.cluster, options);
    stage.workers.push(client.start());
    await stage.cluster.run(1000);
    for (const number of stage.cluster.numbers()) stage.cluster.machine(number).pause();
    await stage.cluster.run(60_000);
    const before = client.answers.get('Fetch') ?? 0;
    await stage.end();
    expect(client.answers.get('Fetch')).toBeGreaterThan(before);
  });
});

describe('racers', () => {
  it('write to topics that are deleted meanwhile, and are told so', async () => {
    const stage = await new Stage({ seed: 'racers', nodes: 3 }).open();
    const { cluster, history } = stage;
    await startWorkload(stage, { ...quietWorkload(3), admins: 2, racers: 2 });
    await cluster.run(5000);
    await stage.end();
    const racers = stage.workers.filter((worker) => worker instanceof TopicRacer);
    const told = (code: number): number => racers.reduce((sum, { codes }) => sum + (codes.get(code) ?? 0), 0);
    expect(told(0)).toBeGreaterThan(20);
    expect(told(100)).toBeGreaterThan(0);
    const labels = new Set(
      history
        .records()
        .filter(({ writer }) => writer.startsWith('racer'))
        .map(({ topic }) => topic),
    );
    expect(labels.size).toBeGreaterThan(2);
    expect([...labels].every((label) => /^c[12]#/.test(label))).toBe(true);
  });
});
