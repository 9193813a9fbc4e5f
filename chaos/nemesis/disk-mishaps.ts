/**
 * An epilogue of a campaign, on a cluster of its own. Its partitions have one replica, so no peer hides what the node gets wrong.
 *
 *   no-space      one kind of disk call fails with ENOSPC, a few times or for a while, during writes, rolls and compaction
 *   stray-file    an empty, random or copied file gets a segment's name, while the node is down or while it runs
 *   lost-volume   the node starts on an empty disk, once or twice, and then on its own again
 *
 *   L21  each partition accepts writes again, and no operator acts. A process that has exited is restarted, as systemd would.
 *   D1   every acknowledged record is read back, unless the cluster has reported a loss that `flush` allows
 */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { AdminClient, openClient } from '../../src/client/index.ts';
import type { Client } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import { readPartition } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { createAtRest } from '../sim/index.ts';
import type { DiskOperation } from '../sim/index.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { pick, shuffled } from './harm.ts';

const MISHAPS = { 'no-space': noSpace, 'stray-file': strayFile, 'lost-volume': lostVolume } as const;
export type Mishap = keyof typeof MISHAPS;

interface MishapShape {
  readonly flush: string;
  readonly mishaps?: readonly Mishap[];
}

/** The node with the replicas. It is no voter, so the controller outlives its disk. */
const NODE = 2;
const PLAIN = 'lone';
const COMPACTED = 'lone-compacted';
const KEYS = 4;
const SEGMENT_BYTES = 8192;
const SETTINGS = ['log.retention.check.interval.ms=500'];
/** Longer than the backoff of a blocked replica and the wait of an election together. */
const RETURN_MS = 30_000;
const POLL_MS = 200;
const ALLOCATING: readonly DiskOperation[] = [
  'open',
  'write',
  'truncate',
  'datasync',
  'datasync',
  'makeDirectory',
  'rename',
  'removeFile',
  'syncDirectory',
  'syncDirectory',
];
const PLACES = ['', '/data/journal', '/data/meta', '/logs/lone-0', '/logs/lone-compacted', '/logs/lone'] as const;

/** Half of the seeds have them. */
export function drawMishaps(random: Random): readonly Mishap[] {
  if (random.below(2) === 0) return [];
  return shuffled<Mishap>({ random }, ['no-space', 'no-space', 'no-space', 'stray-file', 'lost-volume']);
}

class Scene {
  /** The acknowledged values of the plain topic, and the newest of each key of the compacted one. */
  readonly values: string[] = [];
  readonly newest = new Map<string, string>();
  readonly cluster: SimCluster;
  readonly random: Random;
  readonly isFlushed: boolean;
  readonly #client: Client;
  #sent = 0;
  #pending = 0;
  #failure: unknown = null;

  constructor(cluster: SimCluster, random: Random, isFlushed: boolean) {
    this.cluster = cluster;
    this.random = random;
    this.isFlushed = isFlushed;
    this.#client = openClient(cluster.client('writer', { callTimeoutMs: 4 * RETURN_MS }), (error) =>
      cluster.world.fail(error),
    );
  }

  /** One batch of several records for each topic. */
  send(): void {
    for (let count = 2 + this.random.below(8); count > 0; count -= 1) {
      const key = `key-${this.#sent % KEYS}`;
      const value = `${(this.#sent += 1)}-`.padEnd(200, 'x');
      this.#track(this.#client.produce(PLAIN, value), () => this.values.push(value));
      this.#track(this.#client.produce(COMPACTED, value, { key }), () => this.newest.set(key, value));
    }
  }

  async write(rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round += 1) {
      this.send();
      await this.pass(POLL_MS);
    }
  }

  async pass(milliseconds: number): Promise<void> {
    await this.cluster.run(milliseconds);
    this.cluster.startDead();
  }

  /** L21. Sends that failed before this call are no violation. */
  async requireServed(after: string): Promise<void> {
    const deadline = this.cluster.world.now() + RETURN_MS;
    checked('L21');
    for (const isProbe of [false, true]) {
      this.#failure = null;
      if (isProbe) this.send();
      while (this.#pending > 0 && this.cluster.world.now() < deadline) await this.pass(POLL_MS);
    }
    if (this.#pending === 0 && this.#failure === null) return;
    const states = [PLAIN, COMPACTED].map((topic) => this.cluster.replica(NODE, topic, 0)?.failed ?? 'online');
    violated('L21', `the only replica accepts no write ${RETURN_MS} ms after ${after}: ${states.join('; ')}`);
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  #track(sent: Promise<unknown>, onAck: () => void): void {
    this.#pending += 1;
    void sent.then(onAck, (error: unknown) => (this.#failure = error)).then(() => (this.#pending -= 1));
  }
}

export async function diskMishaps(stage: Stage, { flush, mishaps = [] }: MishapShape, random: Random): Promise<void> {
  // Batches are synced in their segment, or copied into the journal.
  const sizes = { checkpoint: 65_536, ...(random.below(4) > 0 && { journalReference: 64 }) };
  const options = {
    nodes: 2,
    voters: 1,
    settings: [`flush=${flush}`, ...SETTINGS],
    segmentBytes: SEGMENT_BYTES,
    sizes,
  };
  const cluster = stage.cluster.neighbor('lone', options);
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  const placed = { partitions: null, replicationFactor: null, assignments: [[NODE]] };
  const compacted = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
  await cluster.wait(admin.createTopic({ name: PLAIN, configs: {}, ...placed }));
  await cluster.wait(admin.createTopic({ name: COMPACTED, configs: compacted, ...placed }));
  await cluster.wait(
    admin.alterConfigs({ kind: 'broker', node: null }, [{ key: 'log.cleaner.backoff.ms', value: '500' }]),
  );
  const scene = new Scene(cluster, random, flush === 'always');
  for (const mishap of mishaps) {
    await scene.write(1 + random.below(6));
    await scene.requireServed('earlier writes');
    const what = await MISHAPS[mishap](scene);
    await scene.requireServed(what);
    await checkRecords(scene, what);
  }
  // What a failed sync has dropped shows only once the page cache is gone.
  await cluster.wait(cluster.stop(NODE));
  cluster.powerLoss(NODE, 'lose-all');
  await scene.requireServed('a restart');
  await checkRecords(scene, 'a restart');
  await cluster.wait(scene.close());
  cluster.stopClients();
  for (const node of cluster.numbers().toReversed()) await cluster.wait(cluster.stop(node));
}

async function noSpace(scene: Scene): Promise<string> {
  const { cluster, random } = scene;
  const operation = present(pick(random, ALLOCATING), 'an operation');
  const path = pick(random, PLACES) ?? '';
  const times = random.below(2) === 0 ? Infinity : 1 + random.below(3);
  const mend = cluster.machine(NODE).disk.inject({ operation, path, error: 'full', times, probability: 0.5 });
  await scene.write(5 + random.below(15));
  mend();
  return `ENOSPC from ${operation} in ${path || 'any file'}`;
}

async function strayFile(scene: Scene): Promise<string> {
  const { cluster, random } = scene;
  const { disk } = cluster.machine(NODE);
  const { logEnd } = present(cluster.replica(NODE, PLAIN, 0), 'the replica');
  const segments = disk.paths().filter((path) => path.includes(`/logs/${PLAIN}-0`) && path.endsWith('.log'));
  const first = present(segments[0], 'a segment');
  const isInUse = random.below(4) === 0;
  if (!isInUse) cluster.kill(NODE);
  // In use, one of the next offsets will name a segment. Without the journal, a file beyond the log end looks like a lost segment.
  const bases = isInUse
    ? Array.from({ length: 50 }, (_, at) => logEnd + 1 + at)
    : [Math.max(1, logEnd - 1 - random.below(20))];
  const contents = {
    empty: new Uint8Array(0),
    random: Uint8Array.from({ length: 200 }, () => random.below(256)),
    copied: present(disk.cachedBytes(first), 'its bytes'),
  };
  const kind = present(pick(random, ['empty', 'empty', 'random', 'copied'] as const), 'a kind');
  const paths = bases
    .map((base) => `${first.slice(0, first.lastIndexOf('/'))}/${String(base).padStart(20, '0')}.log`)
    .filter((path) => disk.find(path) === null);
  for (const path of paths) createAtRest(disk, path, contents[kind]);
  while (isInUse && present(cluster.replica(NODE, PLAIN, 0), 'the replica').logEnd < logEnd + 60) {
    await scene.write(1);
    await scene.requireServed(`${kind} stray files beyond offset ${logEnd}`);
  }
  return `a stray ${kind} file at offset ${bases[0]} of ${logEnd}`;
}

async function lostVolume(scene: Scene): Promise<string> {
  const { cluster, random } = scene;
  // Other policies let the empty replica lead, and report the loss.
  if (!scene.isFlushed) return 'nothing';
  const { disk } = cluster.machine(NODE);
  const stop = async (): Promise<void> =>
    random.below(2) === 0 ? cluster.kill(NODE) : cluster.wait(cluster.stop(NODE));
  await stop();
  const volume = disk.snapshot();
  disk.wipe();
  for (let starts = 1 + random.below(2); starts > 0; starts -= 1) {
    cluster.startDead();
    await cluster.untilReady();
    await cluster.run(random.below(3000));
    await stop();
  }
  cluster.powerLoss(NODE);
  disk.restore(volume);
  return 'its volume has returned';
}

async function checkRecords({ cluster, values, newest, isFlushed }: Scene, after: string): Promise<void> {
  const client = cluster.client('auditor');
  checked('D1');
  for (const [topic, owed] of [
    [PLAIN, values],
    [COMPACTED, [...newest.values()]],
  ] as const) {
    const hasLoss = cluster.record(topic, 0)?.uncleanTerm != null;
    if (hasLoss && isFlushed) violated('L21', `${topic} had an election that counts as a loss, after ${after}`);
    const [hole] = cluster.replica(NODE, topic, 0)?.replica.log.integrity.holes ?? [];
    if (hole !== undefined)
      violated('L21', `${topic} has a hole at offset ${hole.base} after ${after}: ${hole.reason}`);
    const found = new Set((await cluster.wait(readPartition(client, topic, 0))).values());
    const missing = hasLoss ? undefined : owed.find((value) => !found.has(value));
    if (missing !== undefined) violated('D1', `record ${parseInt(missing, 10)} of ${topic} is gone after ${after}`);
  }
  client.close();
  cluster.clientMachine('auditor').kill();
}
