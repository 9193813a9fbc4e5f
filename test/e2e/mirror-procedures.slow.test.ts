/**
 * Runs the procedures of docs/operate/mirroring.md as written, under transactions, and compares the topics with the
 * producers' own record.
 */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, it } from 'vitest';
import { connectClient } from '../bench/bench-cluster.ts';
import type { RealCluster } from '../../chaos/live/real-cluster.ts';
import { present } from '../../raft/index.ts';
import { ClientError, MirrorAdmin, TransactionalProducer } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { until } from './deadline.ts';
import { manualBlocks, runBlock } from './manual.ts';
import { withCluster } from './with-cluster.ts';

const TOPICS = ['orders', 'payments'];
const PATIENCE_MS = 60_000;
const transactionTimeoutMs = 900_000;
const directory = mkdtempSync(join(tmpdir(), 'flotilla-mirror-'));
const clients: KafkaClient[] = [];
const steps = (heading: string): string[] => manualBlocks('operate/mirroring.md', heading);

afterAll(() => {
  for (const client of clients) client.close();
  rmSync(directory, { recursive: true });
});

function connect(cluster: RealCluster): KafkaClient {
  const client = connectClient(cluster.bootstrap);
  clients.push(client);
  return client;
}

/** Each transaction writes its number to both topics. */
class Ledger {
  readonly outcomes: ('uncommitted' | 'unknown' | 'committed')[] = [];

  /** Resolves with the function that commits it. */
  async begin(producer: TransactionalProducer): Promise<() => Promise<void>> {
    const id = this.outcomes.push('uncommitted') - 1;
    producer.begin();
    await Promise.all(
      TOPICS.map((topic) => producer.send({ topic, partition: id % 2, key: null, value: Buffer.from(`${id}`) })),
    );
    return async () => {
      this.outcomes[id] = 'unknown';
      await producer.commit();
      this.outcomes[id] = 'committed';
    };
  }

  /** Commits and aborts transactions while `work` runs. Closing the client stops them at any point. */
  async during(client: KafkaClient, work: () => Promise<unknown>): Promise<void> {
    const producer = new TransactionalProducer(client, { transactionalId: 'load', transactionTimeoutMs });
    let isDone = false;
    const load = async (): Promise<void> => {
      for (let round = 0; !isDone; round += 1) {
        const commit = await this.begin(producer);
        await sleep(50);
        await (round % 4 === 3 ? producer.abort() : commit());
      }
    };
    const unlessClosed = (error: unknown): void => {
      if (!(error instanceof ClientError && client.closed)) throw error;
    };
    await producer.init();
    await Promise.all([load().catch(unlessClosed), work().finally(() => (isDone = true))]);
  }

  async more(count: number): Promise<void> {
    const wanted = this.outcomes.length + count;
    await until('more transactions', PATIENCE_MS, async () => this.outcomes.length >= wanted);
  }

  async check(profile: string): Promise<void> {
    const read = async (topic: string): Promise<number[]> => {
      const text = await runBlock(`flotilla consume ${topic} --isolation committed --profile ${profile}`, {
        directory,
      });
      return text
        .trim()
        .split('\n')
        .map(Number)
        .sort((left, right) => left - right);
    };
    const found = await Promise.all(TOPICS.map(read));
    const expected = this.outcomes.flatMap((outcome, id) =>
      outcome === 'committed' || (outcome === 'unknown' && found[0]?.includes(id)) ? id : [],
    );
    expect(found).toEqual([expected, expected]);
  }
}

async function failOverAndBack(main: RealCluster, standby: RealCluster): Promise<void> {
  const replace = { 'main-1:9092': main.bootstrap.join(), 'standby-1:9092': standby.bootstrap.join() };
  const run = (block: string | undefined): Promise<string> => runBlock(block, { directory, replace });
  const [ledger, mirrors, doomed] = [new Ledger(), new MirrorAdmin(connect(standby)), connect(main)];
  for (const name of ['main', 'standby']) await run(`flotilla profile set ${name} --bootstrap ${name}-1:9092`);
  for (const topic of TOPICS) await run(`flotilla topic create ${topic} -p 2 --profile main`);
  await run(`echo '"int"' > late.avsc; flotilla schema register orders-value late.avsc --profile main`);

  // The standby gets this transaction's records, and later ones, but not its commit.
  const slow = new TransactionalProducer(doomed, { transactionalId: 'slow', transactionTimeoutMs });
  await slow.init();
  await ledger.during(doomed, () => run(steps('Mirroring')[0]));
  const commit = await ledger.begin(slow);
  await ledger.during(doomed, () => ledger.more(6));
  await until('lag 0', PATIENCE_MS, async () => (await mirrors.status('dr')).lag === 0);
  await ledger.during(doomed, async () => {
    await mirrors.pause('dr');
    await commit();
    await ledger.begin(slow);
    await ledger.more(6);
    doomed.close();
    await main.kill(1);
  });
  await expect(run('flotilla mirror rescue dr --profile standby --to rescued')).rejects.toThrow(
    'is paused, not promoted',
  );
  await run(steps('Fail over')[0]);
  await expect(ledger.check('standby')).rejects.toThrow('to deeply equal');

  const [rescue, append, copyBack, promoteBack, protect, ...others] = steps('Fail back');
  expect(others).toEqual([]);
  await ledger.during(connect(standby), async () => {
    await main.start(1);
    await expect(run(`${rescue?.trim()} --wait 0`)).rejects.toThrow('has an open transaction');
    // Stands for the timeout of the transactions that the disaster left open.
    for (const transactionalId of ['slow', 'load'])
      await new TransactionalProducer(connect(main), { transactionalId }).init();
    for (const block of [rescue, append, copyBack]) await run(block);
  });
  expect(await run('flotilla schema get --id 1 --profile standby')).toContain('"int"');
  await expect(run(rescue)).rejects.toThrow('rescued is not empty');
  await run(promoteBack);
  await ledger.check('main');
  await ledger.during(connect(main), () => run(protect));
  await run(steps('Promote')[0]);
  await ledger.check('standby');
}

it('keeps every committed transaction exactly once through a failover, a fail-back and a promotion', async () => {
  const options = { nodes: 1 };
  await withCluster(options, (main) => withCluster(options, (standby) => failOverAndBack(main, standby)));
});

it('mirrors a secure source with a secret, and rescues what was written there after the promotion', async () => {
  await withCluster({ nodes: 1, secure: true }, (source) =>
    withCluster({ nodes: 1, settings: { 'mirror.secrets.dir': directory } }, async (target) => {
      const { caFile, user, passwordFile } = present(source.security, 'the login');
      const replace = { 'kafka1:9093': source.bootstrap.join(), 'user mirror': `user ${user}` };
      const run = (block: string | undefined): Promise<string> =>
        runBlock(block, { directory, replace, environment: { FLOTILLA_BOOTSTRAP: target.bootstrap.join() } });
      const login = '--tls-ca ca.pem --sasl-user mirror --sasl-password-file old/password';
      mkdirSync(join(directory, 'old'));
      copyFileSync(passwordFile, join(directory, 'old/password'));
      await run('echo kafka1:9093 > old/bootstrap');
      copyFileSync(caFile, join(directory, 'ca.pem'));
      await run(`flotilla topic create t -p 1 -b kafka1:9093 ${login}`);
      const [create] = steps('Secure sources');
      await expect(run(create?.replace('secret old', 'secret none'))).rejects.toThrow(
        'node 1 cannot use secret none: cannot read',
      );
      await run(create);
      await run(`flotilla mirror promote old; echo late | flotilla produce t -b kafka1:9093 ${login}`);
      await run(`flotilla mirror rescue old --to late ${login.replaceAll('--', '--from-')}`);
      expect(JSON.parse(readFileSync(join(directory, 'late/t.jsonl'), 'utf8'))).toMatchObject({
        offset: 0,
        value: 'late',
      });
    }),
  );
});
