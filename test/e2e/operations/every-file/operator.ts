/** Brings three nodes back to health. It runs a command that changes data only after a node or another command has named it. */
import assert from 'node:assert/strict';
import { renameSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ManualCluster, RealNodeProcess } from '../../../../chaos/live/manual-cluster.ts';
import { writeLauncher } from '../../../../chaos/live/damage/round.ts';
import { flotillaProgram } from '../../../../chaos/live/node-program.ts';
import { runCommand } from '../../command.ts';
import type { CommandResult } from '../../command.ts';

export const NODES = [1, 2, 3];
const PATIENCE_MS = 60_000;
/** How long nodes get to do by themselves what a command would force. */
const GRACE_MS = 10_000;
const SALVAGE = 'flotilla cluster salvage';
const WAITING = 'waiting for an intact copy of the metadata log';
const SETTINGS = {
  'journal.file.bytes': 65_536,
  'metadata.snapshot.bytes': 4096,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'tail.max.bytes': 0,
  'controlled.shutdown.timeout.ms': 500,
};

export class Operator {
  /** What the cluster did not do by itself. */
  readonly steps = new Set<string>();
  readonly gaps = new Set<string>();
  readonly recreated: string[] = [];
  readonly #cluster: ManualCluster;
  readonly #program: string;
  readonly #outputs: { readonly log: string }[] = [];
  readonly #ready = new Set<RealNodeProcess>();
  readonly #stopped = new Set<RealNodeProcess>();
  readonly #restarted = new Set<number>();

  constructor(cluster: ManualCluster) {
    this.#cluster = cluster;
    this.#program = writeLauncher({ directory: cluster.dataDir, program: flotillaProgram() });
  }

  /** Of all processes and commands. */
  get output(): string {
    return this.#outputs.map(({ log }) => log).join('\n');
  }

  /** Resolves when all nodes are ready. */
  async start(): Promise<void> {
    for (const id of NODES) this.#start(id);
    await this.#bringUp();
  }

  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<(number | null)[]> {
    for (const id of NODES) this.#stopped.add(this.#cluster.node(id));
    return this.#cluster.stopNodes(signal);
  }

  /** Resolves when `partition verify` and the status find nothing. */
  async heal(): Promise<void> {
    for (const since = performance.now(); ; await sleep(200)) {
      await this.#bringUp();
      const problem = await this.#treat(performance.now() - since > GRACE_MS);
      if (problem === null) return;
      assert.ok(performance.now() - since < PATIENCE_MS, `not healed: ${problem}`);
    }
  }

  async #treat(isOverdue: boolean): Promise<string | null> {
    const before = await this.#reasons();
    if (!isOverdue && before.some((reason) => /leader|offline|rescue/.test(reason))) return before.join('; ');
    const { code, stdout, stderr } = await this.#run('partition verify --repair -o json');
    if (code === 0) return (await this.#reasons()).join('; ') || null;
    const { damaged = [], unchecked = [] } = JSON.parse(stdout || '{}');
    const remaining = [...damaged.filter(({ repaired }) => !repaired), ...(isOverdue ? unchecked : [])];
    for (const topic of new Set<string>(remaining.map((each) => each.topic)))
      if (await this.#follow('partition recover', topic, '0', '--accept-loss')) this.gaps.add(topic);
    return `${before.join('; ')} ${JSON.stringify([...remaining, ...unchecked])} ${stderr}`;
  }

  async #reasons(): Promise<string[]> {
    const url = `http://${this.#cluster.address(1, 'admin')}/v1/status`;
    return fetch(url).then(
      async (response) => (await response.json()).reasons,
      (error) => [String(error)],
    );
  }

  #start(id: number): void {
    const node = this.#cluster.start(id, {
      program: this.#program,
      settings: { ...SETTINGS, voters: this.#cluster.voters(NODES) },
    });
    this.#outputs.push({ log: `$ flotilla node ${id}` }, node);
    void node.exited.then((code) => this.#onExit(id, node, code));
    // `#bringUp` deals with an exit.
    node.ready().then(
      () => this.#ready.add(node),
      () => undefined,
    );
  }

  async #bringUp(): Promise<void> {
    const node = (id: number): RealNodeProcess => this.#cluster.node(id);
    for (let since = performance.now(); ; await sleep(50)) {
      const down = NODES.filter((id) => !node(id).isRunning || !this.#ready.has(node(id)));
      if (down.length === 0) return;
      for (const id of down) if (!node(id).isRunning) await this.#requireAdvice(id);
      const waitedMs = performance.now() - since;
      const damaged = down.filter((id) => [SALVAGE, WAITING].some((text) => node(id).log.includes(text)));
      const exited = damaged.filter((id) => !node(id).isRunning);
      if (exited.length === down.length || (damaged.length > 1 && waitedMs > GRACE_MS)) {
        await (damaged.length === 1 ? this.#salvage(damaged[0]) : this.#rescue());
        since = performance.now();
      } else assert.ok(waitedMs < PATIENCE_MS, `nodes ${down.join()} are not ready`);
    }
  }

  /** LevelDB can end the process with a signal. A service manager would start it again, and once must be enough. */
  #onExit(id: number, node: RealNodeProcess, code: number | null): void {
    if (code !== null || this.#stopped.has(node) || this.#restarted.has(id)) return;
    this.#restarted.add(id);
    this.steps.add('a restart');
    this.#start(id);
  }

  async #requireAdvice(id: number): Promise<void> {
    const node = this.#cluster.node(id);
    const code = await node.exited;
    const isRestarted = this.#cluster.node(id) !== node;
    assert.ok(isRestarted || node.log.includes(SALVAGE), `node ${id} exited with ${code}: ${node.log.slice(-400)}`);
  }

  /** While the other two nodes run. */
  async #salvage(id: number): Promise<void> {
    const directory = this.#cluster.dataDirOf(id);
    await this.#offline('cluster salvage', '--node', String(id), '--data-dir', directory);
    rmSync(directory, { recursive: true });
    renameSync(`${directory}.salvaged`, directory);
    this.#start(id);
  }

  /** The procedure of docs/operate/rescue.md. */
  async #rescue(): Promise<void> {
    await this.stop();
    const directories = NODES.map((id) => this.#cluster.dataDirOf(id));
    const plan = JSON.parse(await this.#offline('cluster rescue', ...directories, '--accept-loss', '-o', 'json'));
    this.recreated.push(...plan.recreated.map(({ topic }) => topic));
    for (const { topic, damaged } of plan.partitions) if (damaged.length > 0) this.gaps.add(topic);
    for (const id of NODES) this.#start(id);
  }

  async #offline(command: string, ...more: string[]): Promise<string> {
    assert.ok(!this.steps.has(command), `nodes do not start after ${command}`);
    assert.ok(this.output.includes(`flotilla ${command}`), `no error names ${command}`);
    this.steps.add(command);
    const { code, stdout, stderr } = await this.#run(command, ...more);
    assert.equal(code, 0, `${command} exited with ${code}: ${stderr}`);
    return stdout;
  }

  async #follow(command: string, ...more: string[]): Promise<boolean> {
    const isDone = this.output.includes(`flotilla ${command}`) && (await this.#run(command, ...more)).code === 0;
    if (isDone) this.steps.add(command);
    return isDone;
  }

  async #run(words: string, ...more: string[]): Promise<CommandResult> {
    const args = [...words.split(' '), ...more];
    const environment = { FLOTILLA_BOOTSTRAP: NODES.map((id) => this.#cluster.address(id)).join() };
    const result = await runCommand(args, { environment, milliseconds: PATIENCE_MS });
    this.#outputs.push({
      log: `$ flotilla ${args.join(' ')}\n${result.stdout}${result.stderr}exit code ${result.code}`,
    });
    return result;
  }
}
