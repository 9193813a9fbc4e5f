/**
 * One round of `chaos damage --rot`: fill a partition, damage batches on all its replicas, and wait under load until the files are
 * whole again. Nobody runs a command: the scrub and the consumer find the damage.
 */
import { dirname } from 'node:path';
import { present } from '../../../raft/index.ts';
import { AdminClient, ClientError, Consumer, Producer } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { crc32c } from '../../../storage/index.ts';
import { notInSync } from '../aftermath.ts';
import { HarnessError } from '../disk-image.ts';
import type { LiveCluster } from '../live-cluster.ts';
import type { LiveHome } from '../live-home.ts';
import type { LifeEnd } from '../node-process.ts';
import { patience } from '../real-time.ts';
import { withCluster } from './round.ts';
import type { RoundOptions, RoundResult, Verdict } from './round.ts';
import { applyHit, DISK_ERRORS, drawHits, readBatches, readStored } from './segment-rot.ts';
import type { RotDamage, StoredBatch } from './segment-rot.ts';

export interface RotPlan {
  /** Damaged copies, of all replicas together. */
  readonly batches: number;
  readonly megabytes: number;
  readonly damage: RotDamage | undefined;
}

export interface RotRoundOptions extends RoundOptions {
  readonly rot: RotPlan;
  readonly replication: 'isr' | 'quorum';
}

const TOPIC = 'rot';
const MIB = 1 << 20;
const VALUE_BYTES = 4096;
const BATCH_BYTES = 65_536;
const RECORDS_PER_MIB = MIB / VALUE_BYTES;
/** The load: at most 0.8 MB/s. */
const LOAD = { records: 4, everyMs: 20 } as const;
const TIMEOUT_MS = 60_000;
const TIMEOUT_MS_PER_MIB = 250;
const POLL_MS = 250;
/** How long EACCES or EROFS lasts after it has blocked a replica. */
const DENIAL_MS = 2000;
const SETTINGS = ['log.scrub.interval.ms=2000', `log.scrub.bytes.per.second=${64 * MIB}`, 'tail.max.bytes=0'];

function valueOf(number: number): Buffer {
  return Buffer.alloc(VALUE_BYTES, `${number} `);
}

function losesFiles({ damage }: RotPlan): boolean {
  return damage === 'deleted' || damage === 'truncated';
}

function denialOf({ damage }: RotPlan): 'EACCES' | 'EROFS' | null {
  return damage === 'denied' ? 'EACCES' : damage === 'read-only' ? 'EROFS' : null;
}

async function checksumOf(batch: StoredBatch): Promise<number | null> {
  const bytes = await readStored(batch);
  return bytes && crc32c(bytes);
}

/** Resolves to null when interrupted. */
export function runRotRound(options: RotRoundOptions): Promise<RoundResult | null> {
  let onExit: (detail: string) => void = () => undefined;
  const exited = new Promise<Verdict>((done) => (onExit = (detail) => done({ outcome: 'crashed', lost: 0, detail })));
  const onUnasked = (node: number, { code, signal, refusal }: LifeEnd): void =>
    onExit(`node ${node} exited with ${code ?? signal}: ${refusal ?? 'see its log'}`);
  const program = DISK_ERRORS.some((name) => name === options.rot.damage) ? 'power' : 'shipped';
  return withCluster(options, { program, settings: SETTINGS, onUnasked }, async (cluster, home) => {
    const round = new RotRound(options, cluster, home);
    return { ...(await Promise.race([round.run(), exited])), ...round.figures() };
  });
}

class RotRound {
  readonly #options: RotRoundOptions;
  readonly #cluster: LiveCluster;
  readonly #home: LiveHome;
  readonly #client: KafkaClient;
  readonly #producer: Producer;
  readonly #timeoutMs: number;
  /** Of the acknowledged records, by number. Null: a repeated send was acknowledged without one. */
  readonly #offsets: (number | null)[] = [];
  /** With the checksum of their good bytes. */
  readonly #damaged = new Map<StoredBatch, number | null>();
  #isLoaded = true;
  #logBytes = 0;
  #copiedBytes = 0;
  #repairMs: number | null = null;

  constructor(options: RotRoundOptions, cluster: LiveCluster, home: LiveHome) {
    this.#options = options;
    this.#cluster = cluster;
    this.#home = home;
    this.#timeoutMs = TIMEOUT_MS + TIMEOUT_MS_PER_MIB * options.rot.megabytes;
    this.#client = this.#newClient();
    this.#producer = new Producer(this.#client, { batchBytesMax: BATCH_BYTES });
  }

  figures(): Omit<RoundResult, keyof Verdict> {
    const { rot, replication } = this.#options;
    const repaired = this.#repairMs === null ? '' : `; repaired in ${(this.#repairMs / 1000).toFixed(1)} s`;
    return {
      kind: `logs/${replication}/N.log`,
      description: `${this.#damaged.size} bad batches in the ${replication} replicas of ${rot.megabytes} MiB${repaired}`,
      acknowledged: this.#offsets.length,
      logBytes: this.#logBytes,
      copiedBytes: this.#copiedBytes,
    };
  }

  async run(): Promise<Verdict> {
    const replicas = await this.#fill();
    try {
      await this.#damage(replicas);
      const [lostMeanwhile] = await Promise.all([this.#countLost(), this.#load(), this.#waitForRepair(replicas)]);
      for (const node of this.#cluster.numbers()) this.#copiedBytes += await this.#copiedBy(node);
      const lost = Math.max(lostMeanwhile, await this.#countLost());
      if (lost > 0) return { outcome: 'lost', lost, detail: `a consumer did not get ${lost} acknowledged records` };
      const detail =
        (await this.#findMissing(replicas)) ?? (this.#repairMs === null ? 'timed out waiting for the repair' : null);
      return { outcome: detail === null ? 'recovered' : 'unrepaired', lost, detail: detail ?? '' };
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      return { outcome: 'unavailable', lost: 0, detail: error.message };
    }
  }

  /** Resolves to the batches that all replicas have, as each stores them. */
  async #fill(): Promise<readonly (readonly StoredBatch[])[]> {
    const { rot, replication, plan } = this.#options;
    this.#cluster.startDead();
    await this.#waitInSync();
    const segmentBytes = MIB * Math.min(64, Math.ceil(rot.megabytes / 16));
    const configs = { replication, 'segment.bytes': String(segmentBytes) };
    const topic = { name: TOPIC, partitions: 1, replicationFactor: plan.nodes, configs };
    await new AdminClient(this.#client).createTopic(topic);
    for (let written = 0; written < rot.megabytes; written += 1) await this.#write(RECORDS_PER_MIB);
    await this.#waitInSync();
    const logs: (readonly StoredBatch[])[] = [];
    for (const node of this.#cluster.numbers()) logs.push(await readBatches(this.#cluster.dataDirectory(node), TOPIC));
    const shared = logs.map((log) => log.slice(0, Math.min(...logs.map(({ length }) => length))));
    this.#logBytes = shared[0]?.reduce((sum, { bytes }) => sum + bytes, 0) ?? 0;
    return shared;
  }

  /** Files are cut and deleted while the nodes are down, because an open file would outlive its name. */
  async #damage(replicas: readonly (readonly StoredBatch[])[]): Promise<void> {
    const { rot, random } = this.#options;
    const hits = drawHits(random.fork('hits'), replicas, rot.batches, rot.damage);
    for (const batch of hits.flatMap(({ batches }) => batches)) this.#damaged.set(batch, await checksumOf(batch));
    if (losesFiles(rot)) await this.#cluster.kill(...this.#cluster.numbers());
    this.#injectErrors(replicas);
    // All the damage is there before the first repair.
    for (const node of this.#cluster.running()) this.#cluster.pause(node);
    for (const hit of hits) await applyHit(hit, random);
    for (const node of this.#cluster.running()) this.#cluster.node(node).resume();
    this.#cluster.startDead();
  }

  #injectErrors(replicas: readonly (readonly StoredBatch[])[]): void {
    const { rot } = this.#options;
    if (!this.#cluster.hasPower) return;
    const code = denialOf(rot);
    for (const [index, log] of replicas.entries()) {
      const directory = dirname(present(log[0], 'a batch').path);
      const change =
        code === null
          ? { badSectors: log.filter((batch) => this.#damaged.has(batch)) }
          : { denial: { code, directory } };
      this.#cluster.node(index + 1).send({ kind: 'refuse', change });
    }
  }

  async #endDenial(): Promise<void> {
    const { time } = this.#home;
    const nodes = this.#cluster.numbers();
    const isBlocked = async (node: number): Promise<boolean> =>
      /"stage":\s*"blocked"/.test(await (await fetch(`${this.#cluster.adminUrl(node)}/v1/hosted`)).text());
    if (!(await time.eventually(async () => (await Promise.all(nodes.map(isBlocked))).includes(true), this.#timeoutMs)))
      throw new HarnessError('timed out waiting for the denied access to block a replica');
    await time.pass(DENIAL_MS);
    for (const node of nodes) this.#cluster.node(node).send({ kind: 'refuse', change: { denial: null } });
  }

  async #write(records: number): Promise<void> {
    const sends = Array.from({ length: records }, (_, index) =>
      this.#producer.send({ topic: TOPIC, partition: 0, key: null, value: valueOf(this.#offsets.length + index) }),
    );
    for (const { offset } of await Promise.all(sends)) this.#offsets.push(offset);
  }

  async #load(): Promise<void> {
    while (this.#isLoaded) await Promise.all([this.#write(LOAD.records), this.#home.time.pass(LOAD.everyMs)]);
  }

  /** Reads the log from its start, and counts the records acknowledged so far that are missing, moved or changed. */
  async #countLost(): Promise<number> {
    const missing = new Set(this.#offsets.keys());
    const assignments = [{ topic: TOPIC, partition: 0, from: 'earliest' as const }];
    const consumer = new Consumer(this.#newClient(), { assignments, maxWaitMs: 100 });
    await this.#home.time.eventually(async () => {
      for (const { offset, value } of (await consumer.poll()).flatMap(({ records }) => records)) {
        const number = Number.parseInt(Buffer.from(value?.subarray(0, 16) ?? []).toString(), 10);
        if (value !== null && valueOf(number).equals(value) && (this.#offsets[number] ?? offset) === offset)
          missing.delete(number);
      }
      return missing.size === 0;
    }, this.#timeoutMs);
    return missing.size;
  }

  /** Batches of a cut or deleted file may return in another one, so all files are read then. */
  async #waitForRepair(replicas: readonly (readonly StoredBatch[])[]): Promise<void> {
    const { time } = this.#home;
    if (denialOf(this.#options.rot) !== null) await this.#endDenial();
    const since = time.now();
    const left = new Map(this.#damaged);
    const isRepaired = await time.eventually(async () => {
      await time.pass(POLL_MS);
      if (losesFiles(this.#options.rot)) return (await this.#findMissing(replicas)) === null;
      for (const [batch, checksum] of left) if ((await checksumOf(batch)) === checksum) left.delete(batch);
      return left.size === 0;
    }, this.#timeoutMs);
    this.#isLoaded = false;
    if (isRepaired) this.#repairMs = time.now() - since;
  }

  /** A repair must not have harmed any other batch. */
  async #findMissing(replicas: readonly (readonly StoredBatch[])[]): Promise<string | null> {
    for (const node of this.#cluster.numbers()) {
      const now = await readBatches(this.#cluster.dataDirectory(node), TOPIC);
      const missing = replicas[node - 1]?.find(({ base, crc }, at) => now[at]?.base !== base || now[at].crc !== crc);
      if (missing !== undefined) return `node ${node} has no good copy of offset ${missing.base}`;
    }
    return null;
  }

  async #copiedBy(node: number): Promise<number> {
    const metrics = await (await fetch(`${this.#cluster.adminUrl(node)}/metrics`)).text();
    const bytes = /^flotilla_repair_copied_bytes_total\S* (\d+)/m.exec(metrics)?.[1];
    if (bytes === undefined) throw new HarnessError(`node ${node} does not report the bytes that repairs copied`);
    return Number(bytes);
  }

  async #waitInSync(): Promise<void> {
    const isInSync = async (): Promise<boolean> =>
      this.#cluster.allReady() && (await notInSync(this.#cluster, this.#client, [TOPIC])) === null;
    if (!(await this.#home.time.eventually(isInSync, this.#timeoutMs)))
      throw new HarnessError('before any damage, timed out waiting for all replicas');
  }

  #newClient(): KafkaClient {
    return this.#home.client('rot', { requestTimeoutMs: patience(10_000), callTimeoutMs: patience(TIMEOUT_MS) });
  }
}
