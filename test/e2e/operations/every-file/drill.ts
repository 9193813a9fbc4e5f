/** Populates three nodes once, and plays each run on a copy of their data directories. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ManualCluster } from '../../../../chaos/live/manual-cluster.ts';
import type { Random } from '../../../../raft/index.ts';
import { until } from '../../deadline.ts';
import { chooseFiles, damageFile, filesOf, kindOf, mayNeedCommand, segmentText } from './files.ts';
import type { DamagedFile, Row } from './files.ts';
import { NODES, Operator } from './operator.ts';
import { Workload } from './workload.ts';
import type { Ledger } from './workload.ts';

export interface Run extends Row {
  readonly kinds: readonly string[];
}

export interface Outcome {
  readonly steps: readonly string[];
  readonly failure: string | null;
}

export class Drill {
  /** Kinds that no node had in the last run. A running node may just have deleted the only file of one. */
  readonly absent = new Set<string>();
  readonly #cluster: ManualCluster;
  readonly #random: Random;
  readonly #ledger: Ledger = { step: 0, records: [], commits: new Map() };

  constructor(cluster: ManualCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** The restarts give LevelDB its tables, and the metadata log a snapshot. */
  async populate(): Promise<void> {
    const operator = new Operator(this.#cluster);
    try {
      await this.#populate(operator);
    } finally {
      await operator.stop('SIGKILL');
    }
  }

  async #populate(operator: Operator): Promise<void> {
    const cluster = this.#cluster;
    for (const isFirst of [true, false]) {
      await operator.start();
      await operator.heal();
      await Workload.use(cluster.bootstrap, this.#ledger, async (workload) => {
        if (isFirst) await workload.create();
        for (let round = 0; round < 7; round += 1) await writeAll(workload);
        await workload.joinGroup();
      });
      await until('the segments are written and compacted', 60_000, () => NODES.every((id) => this.#isWritten(id)));
      await operator.stop(isFirst ? 'SIGTERM' : 'SIGKILL');
    }
    this.#save('killed');
    await operator.start();
    await operator.heal();
    assert.deepEqual([await operator.stop(), [...operator.steps]], [[0, 0, 0], []]);
    this.#save('stopped');
  }

  /** A killed node has the files of a running one. */
  kinds(state: Run['state']): string[] {
    const files = NODES.flatMap((id) => filesOf(this.#copy(state === 'stopped' ? state : 'killed', id)));
    return [...new Set(files.map(kindOf))].sort();
  }

  async play(run: Run): Promise<Outcome> {
    const [cluster, operator] = [this.#cluster, new Operator(this.#cluster)];
    this.absent.clear();
    const damaged = new Map<number, DamagedFile[]>(NODES.map((id) => [id, []]));
    for (const id of NODES) {
      for (const suffix of ['', '.salvaged', '.salvaged.unfinished'])
        rmSync(cluster.dataDirOf(id) + suffix, { recursive: true, force: true });
      cpSync(this.#copy(run.state === 'killed' ? 'killed' : 'stopped', id), cluster.dataDirOf(id), { recursive: true });
    }
    const error = await this.#play(run, operator, damaged)
      .then(() => requireNoNeedlessCommand(run, operator))
      .then(
        () => null,
        (thrown: Error) => thrown,
      );
    await operator.stop('SIGKILL');
    if (error === null) return { steps: [...operator.steps], failure: null };
    const kept = mkdtempSync(join(tmpdir(), 'flotilla-every-file-'));
    cpSync(cluster.dataDir, kept, { recursive: true });
    const descriptions = [...damaged.values()].flat().map(({ description }) => description);
    writeFileSync(join(kept, 'output.txt'), [error.stack, ...descriptions, operator.output].join('\n'));
    return { steps: [...operator.steps], failure: `${error.message.trim().slice(0, 500)}; see ${kept}` };
  }

  async #play(run: Run, operator: Operator, damaged: Map<number, DamagedFile[]>): Promise<void> {
    const [cluster, ledger] = [this.#cluster, structuredClone(this.#ledger)];
    const isDestroyed = (text: string): boolean =>
      [...damaged.values()].every((files) => files.some(({ destroyed }) => destroyed.includes(text)));
    const losses = { isDestroyed, gaps: operator.gaps, recreated: operator.recreated };
    if (run.state !== 'running') this.#damage(run, damaged);
    await operator.start();
    await Workload.use(cluster.bootstrap, ledger, async (workload) => {
      if (run.state === 'running') {
        await writeAll(workload);
        for (const id of NODES) cluster.node(id).signal('SIGSTOP');
        this.#damage(run, damaged);
        for (const id of NODES) cluster.node(id).signal('SIGCONT');
        await workload.writeRecords();
      }
      await workload.glance();
      await operator.heal();
      await Promise.all([workload.writeRecords(), workload.writeTransactions()]);
      await workload.checkTopics(losses);
      if (run.state !== 'running') await workload.drainJobs(losses);
    });
    if (run.state !== 'running') return;
    // Memory and open files may have hidden the damage, and a clean stop would get another chance to repair it.
    await operator.stop('SIGKILL');
    await operator.start();
    assert.ok(
      ![...operator.steps].some((step) => step.startsWith('cluster ')),
      'damage to a running node has stopped its next start',
    );
    await Workload.use(cluster.bootstrap, ledger, async (workload) => {
      await workload.checkTopics(losses);
      await workload.drainJobs(losses);
    });
  }

  #damage({ kinds, damage, state, scope }: Run, damaged: Map<number, DamagedFile[]>): void {
    const random = this.#random.fork(`${damage} ${state} ${scope}`);
    const first = random.below(NODES.length);
    for (const kind of kinds) {
      const holders = [...NODES.slice(first), ...NODES.slice(0, first)]
        .map((id) => ({ id, files: chooseFiles(this.#cluster.dataDirOf(id), kind, random) }))
        .filter(({ files }) => files.length > 0);
      if (holders.length === 0) this.absent.add(kind);
      for (const { id, files } of scope === 'one' ? holders.slice(0, 1) : holders) {
        const places = random.fork(`${kind} ${id}`);
        damaged.get(id).push(...files.map((file) => damageFile(this.#cluster.dataDirOf(id), file, damage, places)));
      }
    }
  }

  /** No record is only in the journal, so only damage to segments can destroy one. */
  #isWritten(id: number): boolean {
    const [text, { records, commits }] = [segmentText(this.#cluster.dataDirOf(id)), this.#ledger];
    const newest = new Map(records.map(({ topic, value }) => [topic, value]));
    const superseded = records.find(({ topic }) => topic === 'compacted').value;
    return [...newest.values(), ...commits.keys()].every((each) => text.includes(each)) && !text.includes(superseded);
  }

  #save(name: string): void {
    for (const id of NODES) cpSync(this.#cluster.dataDirOf(id), this.#copy(name, id), { recursive: true });
  }

  #copy(name: string, id: number): string {
    return join(this.#cluster.dataDir, `${name}-${id}`);
  }
}

function requireNoNeedlessCommand(run: Run, { steps }: Operator): void {
  const hasRunCommand = [...steps].some((step) => step !== 'a restart');
  assert.ok(!hasRunCommand || mayNeedCommand(run.kinds[0], run), 'this damage must heal without a command');
}

async function writeAll(workload: Workload): Promise<void> {
  await Promise.all([workload.writeRecords(), workload.writeTransactions(), workload.writeJobs()]);
}
