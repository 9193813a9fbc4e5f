/** Writes records, transactions, jobs and group offsets, and reads them back. Each has a text that occurs nowhere else. */
import assert from 'node:assert/strict';
import { LiveHome } from '../../../../chaos/live/live-home.ts';
import { connect } from '../../../../src/client/connect.ts';
import type { Client } from '../../../../src/client/index.ts';
import {
  AdminClient,
  Consumer,
  GroupAdmin,
  parseAddress,
  Producer,
  TransactionalProducer,
} from '../../../../src/client/index.ts';
import type { KafkaClient } from '../../../../src/client/index.ts';
import { nodeRandom } from '../../../../src/platform/runtime/index.ts';
import { until } from '../../deadline.ts';

const READ_MS = 30_000;
const GLANCE_MS = 1000;
/** A full index rolls the segment, at the same offset on every replica. */
const SMALL_SEGMENTS = { 'index.interval.bytes': '64', 'segment.index.bytes': '96' };
const TOPICS = {
  isr: {},
  quorum: { replication: 'quorum' },
  compacted: { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' },
  transactions: {},
};

interface Written {
  readonly topic: string;
  readonly offset: number;
  readonly key: string;
  readonly value: string;
  readonly timestamp: number;
  /** Aborted, or an acknowledged job. */
  isHidden: boolean;
}

/** What the cluster has acknowledged. */
export interface Ledger {
  step: number;
  readonly records: Written[];
  readonly commits: Map<string, number>;
}

export interface Losses {
  /** Whether every copy of the batch with this text was damaged. */
  readonly isDestroyed: (text: string) => boolean;
  /** Topics with an accepted loss. */
  readonly gaps: ReadonlySet<string>;
  /** Topics that a salvage has recreated as plain ones. */
  readonly recreated: readonly string[];
}

export class Workload {
  readonly #ledger: Ledger;
  readonly #home: LiveHome;
  readonly #kafka: KafkaClient;
  readonly #client: Client;
  readonly #producer: Producer;

  constructor(bootstrap: string[], ledger: Ledger, client: Client) {
    this.#ledger = ledger;
    this.#client = client;
    this.#home = new LiveHome(
      bootstrap.map((each) => parseAddress(each)),
      (port) => port,
      nodeRandom(),
    );
    this.#kafka = this.#home.client('every-file');
    this.#producer = new Producer(this.#kafka, { deliveryTimeoutMs: READ_MS });
  }

  static async use(bootstrap: string[], ledger: Ledger, body: (workload: Workload) => Promise<void>): Promise<void> {
    const workload = new Workload(bootstrap, ledger, await connect(bootstrap));
    try {
      await body(workload);
    } finally {
      workload.#home.close();
      await workload.#client.close({ timeout: 1000 });
    }
  }

  async create(): Promise<void> {
    const backoff = { key: 'log.cleaner.backoff.ms', value: '500' };
    await new AdminClient(this.#kafka).alterConfigs({ kind: 'broker', node: null }, [backoff]);
    const layout = { partitions: 1, replicationFactor: 3 };
    for (const [name, config] of Object.entries(TOPICS))
      await this.#client.createTopic(name, { ...layout, config: { ...SMALL_SEGMENTS, ...config } });
    await this.#client.queue('jobs', { ...layout, config: { ...SMALL_SEGMENTS, 'queue.trace': 'true' } });
  }

  async joinGroup(): Promise<void> {
    let hasRead = false;
    const consumer = await this.#client.consume('isr', () => void (hasRead = true), {
      group: `members-${this.#ledger.step}`,
    });
    await until('the group reads', READ_MS, () => hasRead);
    await consumer.stop();
  }

  async writeRecords(): Promise<void> {
    await Promise.all(['isr', 'quorum', 'compacted'].map((topic) => this.#send(this.#producer, topic, false)));
  }

  /** Each commit has its own group, so that a later one cannot hide its loss. */
  async writeTransactions(): Promise<void> {
    const producer = new TransactionalProducer(this.#kafka, { transactionalId: 'every-file' });
    await producer.init();
    producer.begin();
    await this.#send(producer, 'transactions', true);
    await producer.abort();
    producer.begin();
    await this.#send(producer, 'transactions', false);
    await producer.commit();
    const offset = this.#ledger.step;
    await new GroupAdmin(this.#kafka).commit(`group-${offset}.`, [{ topic: 'transactions', partition: 0, offset }]);
    this.#ledger.commits.set(`group-${offset}.`, offset);
  }

  async writeJobs(): Promise<void> {
    const [queue, { records }, step] = [await this.#client.queue('jobs'), this.#ledger, (this.#ledger.step += 1)];
    const sends = Array.from({ length: 20 }, async (_, at) => {
      const value = `<jobs ${step}.${at}>`;
      const { offset } = await queue.send(value, { key: value, priority: at % 5, keys: [`key-${at}`] });
      records.push({ topic: 'jobs', offset, key: value, value, timestamp: 0, isHidden: false });
    });
    await Promise.all(sends);
    await this.#work(2, false);
  }

  /** Before any repair, a read may wait, but returns no wrong record. */
  async glance(): Promise<void> {
    await Promise.all(Object.keys(TOPICS).map((topic) => this.#read(topic, 'uncommitted', GLANCE_MS)));
  }

  async checkTopics(losses: Losses): Promise<void> {
    for (const topic of Object.keys(TOPICS)) await this.#checkTopic(topic, losses);
    const committed = await this.#read('transactions', 'committed', READ_MS);
    assert.deepEqual(
      committed.filter(({ isHidden }) => isHidden),
      [],
      'aborted records are visible',
    );
    // A gap aborts the transactions that it touches.
    if (!losses.gaps.has('transactions'))
      requireAll(
        this.#of('transactions').filter(({ isHidden }) => !isHidden),
        committed,
        losses,
      );
    if (losses.recreated.some((name) => name.includes('__consumer_offsets'))) return;
    for (const [group, offset] of this.#ledger.commits) {
      const [found] = await new GroupAdmin(this.#kafka).offsets(group);
      if (found === undefined && losses.gaps.has('__consumer_offsets') && losses.isDestroyed(group)) continue;
      assert.equal(found?.offset, offset, `${group} has offset ${found?.offset}`);
    }
  }

  async drainJobs(losses: Losses): Promise<void> {
    const waiting = (): Written[] => this.#of('jobs').filter(({ isHidden }) => !isHidden);
    if (losses.recreated.includes('jobs'))
      return requireAll(waiting(), await this.#read('jobs', 'uncommitted', READ_MS), losses);
    const queue = await this.#client.queue('jobs');
    for (const end = performance.now() + READ_MS; performance.now() < end;) {
      const { ready, delayed, acquired } = await queue.counts();
      if (ready + delayed + acquired === 0) break;
      // A gap may have held acknowledgements.
      await this.#work(500, losses.gaps.has('jobs'));
    }
    requireAll(waiting(), [], losses);
  }

  async #work(max: number, mayRepeat: boolean): Promise<void> {
    const jobs = await (await this.#client.queue('jobs')).receive({ max, wait: 1000 });
    const acks = jobs.map(async (job) => {
      const written = this.#match('jobs', job.offset, job.key, job.text());
      assert.ok(mayRepeat || !written.isHidden, `the acknowledged job ${written.value} has returned`);
      written.isHidden = await job.ack();
    });
    await Promise.all(acks);
  }

  async #send(producer: Producer | TransactionalProducer, topic: string, isHidden: boolean): Promise<void> {
    const [step, timestamp] = [(this.#ledger.step += 1), Date.now()];
    const sends = [0, 1, 2].map(async (at) => {
      // Compaction removes some batches whole, and a part of the others.
      const key = at === 1 && this.#of(topic).length % 2 === 0 ? `once-${step}` : `repeated-${at}`;
      const value = `<${topic} ${step}.${at}>`.padEnd(100, '.');
      const { offset } = await producer.send({
        topic,
        partition: 0,
        timestamp,
        key: Buffer.from(key),
        value: Buffer.from(value),
      });
      this.#ledger.records.push({ topic, offset, key, value, timestamp, isHidden });
    });
    await Promise.all(sends);
  }

  async #checkTopic(topic: string, losses: Losses): Promise<void> {
    const [all, found] = [this.#of(topic), await this.#read(topic, 'uncommitted', READ_MS)];
    if (topic === 'compacted')
      return requireAll([...new Map(all.map((each) => [each.key, each])).values()], found, losses);
    requireAll(all, found, losses);
    if (topic === 'transactions') return;
    // Lookups use both indexes.
    for (const timestamp of new Set(found.map((each) => each.timestamp))) {
      const { offset } = await until(`a lookup by time in ${topic}`, READ_MS, async () => {
        const [result] = await new AdminClient(this.#kafka).listOffsets(topic, [0], { time: timestamp });
        if (result.error !== null) await this.#kafka.refresh([topic]);
        assert.equal(result.error, null);
        return result;
      });
      // The offset may be that of a control batch.
      const next = found.find((each) => each.offset >= (offset ?? Infinity));
      assert.equal(
        next?.offset,
        found.find((each) => each.timestamp >= timestamp).offset,
        `a lookup by time in ${topic} is wrong`,
      );
    }
  }

  async #read(topic: string, isolation: 'committed' | 'uncommitted', milliseconds: number): Promise<Written[]> {
    const last = this.#of(topic).at(-1).offset;
    const assignments = [{ topic, partition: 0, from: 'earliest', until: last + 1 } as const];
    const client = this.#home.client('reader');
    // Small fetches begin in the middle of segments.
    const consumer = new Consumer(client, { assignments, isolation, maxWaitMs: 100, partitionBytesMax: 2000 });
    const late = this.#home.time.pass(milliseconds).then(() => null);
    const found: Written[] = [];
    while ((consumer.position(topic, 0) ?? 0) <= last) {
      const polled = await Promise.race([consumer.poll(), late]);
      if (polled === null) break;
      for (const { offset, key, value } of polled.flatMap(({ records }) => records))
        found.push(this.#match(topic, offset, Buffer.from(key ?? []).toString(), Buffer.from(value ?? []).toString()));
    }
    client.close();
    return found;
  }

  #match(topic: string, offset: number, key: string, value: string): Written {
    const written = this.#of(topic).find((each) => each.offset === offset);
    assert.ok(
      written?.key === key && written.value === value,
      `wrong record at offset ${offset} of ${topic}: ${value}`,
    );
    return written;
  }

  #of(topic: string): Written[] {
    return this.#ledger.records.filter((each) => each.topic === topic);
  }
}

function requireAll(wanted: readonly Written[], found: readonly Written[], { gaps, isDestroyed }: Losses): void {
  const missing = wanted.filter((each) => !found.includes(each) && !(gaps.has(each.topic) && isDestroyed(each.value)));
  assert.ok(
    missing.length === 0,
    `${missing[0]?.topic} lacks the offsets ${missing.map(({ offset }) => offset).join()}`,
  );
}
