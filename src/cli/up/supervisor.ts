/**
 * The nodes of `up`: starts them, waits until all are ready, tells when one dies, ends them all.
 *
 * ```
 *  start ──all ready──▶ running ── stop ──▶ every node asked to shut down ──▶ all gone
 *     └─ one refuses or ends before ──▶ all ended, CliError
 * ```
 *
 * A node that `flotilla node start` started before this process took orders is not its child; its id is in the cluster
 * file, and it is ended with the rest.
 */
import { present } from '../../../raft/index.ts';
import { isAlive, requestStop, startedProcess } from '../../platform/runtime/index.ts';
import type { StartedProcess } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { dataOption, readLocalCluster, updateLocalCluster, writeLocalCluster } from '../local-cluster.ts';
import type { LocalCluster, LocalNode } from '../local-cluster.ts';
import { ChildNode, logFileOf, STOP_ALL } from './child-node.ts';
import type { NodeExit } from './child-node.ts';
import type { Order, Variables } from './control.ts';
import { faultTargetNode } from './faults.ts';
import type { FaultPlugin, NodeReport } from '../../node/index.ts';

export interface SupervisorOptions {
  readonly dataDir: string;
  readonly cluster: LocalCluster;
  readonly restart: boolean;
  /** Set by `up --chaos`. */
  readonly faults?: FaultPlugin | undefined;
  /** A line for people. */
  readonly note: (line: string) => void;
}

/** Least time between two starts of the same node. */
const RESTART_WAIT_MS = 500;
const POLL_MS = 50;
/**
 * These warnings stay in the nodes' logs. The first two only repeat that a node is down or back, and the third comes by the dozen
 * when a network partition heals.
 */
const UNREPORTED = /^(cannot join yet|peer restarted|connection from a peer closed .*replaced by a newer connection)/;

function exitText({ code, signal }: NodeExit): string {
  return signal === null ? `exited with code ${code ?? 0}` : `was killed by ${signal}`;
}

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #children = new Map<number, ChildNode>();
  readonly #ready = new Set<number>();
  /** Why a node could not start, by its id. */
  readonly #refusals = new Map<number, CliError>();
  /** Stopped by `flotilla node stop`, so not to be restarted. */
  readonly #held = new Set<number>();
  /** From the last `flotilla node start` or `add` of each node. */
  readonly #variables = new Map<number, Variables>();
  /** Nodes that are new, until they are ready. */
  readonly #joining = new Set<number>();
  /** Nodes are planned one at a time, so that no two get the same id or port. */
  #planning: Promise<unknown> = Promise.resolve();
  #clusterId = '';
  #controller: number | null = null;
  #stopping = false;
  #started = false;
  /** Those who wait for a report or an end. */
  #waiting: (() => void)[] = [];

  constructor(options: SupervisorOptions) {
    this.#options = options;
  }

  get clusterId(): string {
    return this.#clusterId;
  }

  /** As the last node that became ready knows it. */
  get controller(): number | null {
    return this.#controller;
  }

  pidOf(id: number): number {
    return this.#children.get(id)?.pid ?? 0;
  }

  /** Starts all nodes; true: each is ready, false: it was stopped before. Rejects with {@link CliError} when one cannot be. */
  async start(): Promise<boolean> {
    const { cluster, dataDir } = this.#options;
    for (const node of cluster.nodes) this.#spawn(cluster, node);
    const nodes = cluster.nodes.map((node) => ({ ...node, process: this.#processOf(node.id) }));
    writeLocalCluster(dataDir, { ...cluster, nodes, supervisor: startedProcess(process.pid) });
    while (this.#ready.size < cluster.nodes.length && this.#refusals.size === 0 && !this.#stopping)
      await this.#changed();
    const [refusal] = this.#refusals.values();
    if (refusal !== undefined) {
      await this.stop();
      throw refusal;
    }
    if (this.#stopping) return false;
    this.#started = true;
    updateLocalCluster(dataDir, (now) => ({ ...now, clusterId: this.#clusterId }));
    return true;
  }

  /** Controlled shutdown of all nodes; resolves when they are gone. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#options.faults?.prepareStop();
    this.#change();
    for (const child of this.#children.values()) child.end(STOP_ALL);
    const adopted = this.#adopted();
    for (const { pid } of adopted) requestStop(pid, STOP_ALL);
    while ([...this.#children.values()].some(({ gone }) => !gone)) await this.#changed();
    while (adopted.some(isAlive)) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    updateLocalCluster(this.#options.dataDir, (now) => ({
      ...now,
      supervisor: null,
      nodes: now.nodes.map((node) => ({ ...node, process: null })),
    }));
  }

  /** Ends all nodes at once. */
  kill(): void {
    for (const child of this.#children.values()) child.end('SIGKILL');
    for (const { pid } of this.#adopted()) process.kill(pid, 'SIGKILL');
  }

  /** kill -9 of one node; resolves when it is gone. */
  async killNode(id: number): Promise<void> {
    const child = this.#child(id);
    child.end('SIGKILL');
    while (!child.gone) await this.#changed();
  }

  /** Starts a dead node again and waits until it is ready. Rejects with {@link CliError} when it cannot be, or runs. */
  async startNode(id: number): Promise<void> {
    // The caller may have seen its process end before this process has.
    const last = this.#child(id);
    // The fault controller still lists a removed node among those that are down.
    if (!this.#cluster().nodes.some((node) => node.id === id))
      return this.#options.note(`node ${id} is not started: it was removed from the cluster`);
    while (!last.gone && last.process !== null && !isAlive(last.process)) await this.#changed();
    if (!this.#child(id).gone || isAlive(this.#recordedProcess(id)))
      throw new CliError(EXIT.data, `node ${id} is running`);
    this.#held.delete(id);
    this.#ready.delete(id);
    this.#refusals.delete(id);
    this.#restart(id);
    await this.#untilReady(id);
  }

  /** Resolves to the id of the node: for `stop` once it has been signalled, otherwise once it is ready. */
  async perform(order: Order): Promise<number> {
    if (order.order === 'add') return this.#addNode(order.variables);
    if (order.order === 'configure') this.#variables.set(order.node, order.variables);
    else if (order.order === 'start') await this.startNode(order.node);
    else this.#stopNode(order.node);
    return order.node;
  }

  #stopNode(id: number): void {
    const started = this.#recordedProcess(id);
    this.#held.add(id);
    if (isAlive(started)) requestStop(started.pid, 'SIGTERM');
  }

  async #addNode(variables: Variables): Promise<number> {
    const launched = this.#planning.then(() => this.#launchNewNode(variables));
    // The failure goes to the caller, below.
    this.#planning = launched.catch(() => undefined);
    const id = await launched;
    await this.#untilReady(id).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      const retry = `if \`flotilla node list\` still shows node ${id}, \`flotilla node start ${id}\` tries again`;
      throw new CliError(error.exitCode, error.message, `${error.next}\n${retry}`.trim());
    });
    return id;
  }

  async #launchNewNode(variables: Variables): Promise<number> {
    const { dataDir, faults } = this.#options;
    const { withAddedNode } = await import('./added-node.ts');
    const grown = await withAddedNode(this.#cluster(), dataDir, Math.max(...this.#children.keys()));
    const node = present(grown.nodes.at(-1), 'the added node');
    if (grown.secure === true)
      await (await import('./secure-cluster.ts')).writeSecurityFiles(dataDir, { ...grown, nodes: [node] });
    await faults?.addNode(faultTargetNode(grown, node));
    if (this.#stopping) throw new CliError(EXIT.temporary, 'cannot add a node: the cluster is stopping');
    updateLocalCluster(dataDir, (now) => ({ ...now, nodes: [...now.nodes, node] }));
    this.#joining.add(node.id);
    this.#variables.set(node.id, variables);
    this.#restart(node.id);
    return node.id;
  }

  /** The cluster file has the added nodes, and any settings that were edited since the start. */
  #cluster(): LocalCluster {
    return readLocalCluster(this.#options.dataDir) ?? this.#options.cluster;
  }

  #recordedProcess(id: number): StartedProcess | null {
    return this.#cluster().nodes.find((node) => node.id === id)?.process ?? null;
  }

  async #untilReady(id: number): Promise<void> {
    const child = this.#child(id);
    while (!this.#ready.has(id) && !child.gone) await this.#changed();
    if (!this.#ready.has(id))
      throw this.#refusals.get(id) ?? new CliError(EXIT.temporary, `node ${id} cannot start: the cluster is stopping`);
  }

  #child(id: number): ChildNode {
    const child = this.#children.get(id);
    if (child !== undefined) return child;
    const ids = [...this.#children.keys()].join(', ');
    throw new CliError(EXIT.data, `there is no node ${id}`, `the nodes are ${ids}`);
  }

  #adopted(): readonly StartedProcess[] {
    const nodes = readLocalCluster(this.#options.dataDir)?.nodes ?? [];
    return nodes
      .map((node) => node.process)
      .filter(
        (started): started is StartedProcess =>
          isAlive(started) && ![...this.#children.values()].some(({ pid }) => pid === started.pid),
      );
  }

  #processOf(id: number): StartedProcess | null {
    return this.#children.get(id)?.process ?? null;
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #change(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  #spawn(cluster: LocalCluster, node: LocalNode): void {
    const { dataDir } = this.#options;
    const child = new ChildNode(
      dataDir,
      cluster,
      node,
      {
        onReport: (report) => this.#onReport(node, report),
        onExit: (exit) => this.#onExit(node, exit),
      },
      { detached: false, variables: this.#variables.get(node.id), launch: this.#options.faults?.launch(node.id) },
    );
    this.#children.set(node.id, child);
  }

  #onReport(node: LocalNode, report: NodeReport): void {
    if (report.kind === 'log') {
      const fields = Object.entries(report.fields).map(([name, value]) => ` ${name}=${JSON.stringify(value)}`);
      const text = `${report.message}${fields.join('')}`;
      if (!UNREPORTED.test(text)) this.#options.note(`node ${node.id}: ${report.level}: ${text}`);
      return;
    }
    if (report.kind === 'refused') {
      this.#refuse(node, new CliError(report.exitCode, `node ${node.id}: ${report.message}`, report.next));
      if (this.#started) return this.#options.note(`node ${node.id}: ${report.message}; ${report.next}`);
    } else if (report.kind === 'ready') {
      this.#ready.add(node.id);
      this.#clusterId = report.clusterId;
      this.#controller = report.controller;
      const state = this.#joining.delete(node.id) ? 'has joined' : 'is ready again';
      if (this.#started) this.#options.note(`node ${node.id} ${state} (pid ${this.pidOf(node.id)})`);
    } else if (report.kind === 'elected' && this.#started && !this.#stopping) {
      this.#options.note(`node ${report.node} was elected controller in term ${report.term}`);
    }
    this.#change();
  }

  /** The first reason counts: what follows is its consequence. */
  #refuse(node: LocalNode, refusal: CliError): void {
    if (!this.#refusals.has(node.id)) this.#refusals.set(node.id, refusal);
  }

  #onExit(node: LocalNode, exit: NodeExit): void {
    const { dataDir, note, restart } = this.#options;
    this.#change();
    if (this.#stopping) return;
    const log = logFileOf(dataDir, node.id);
    if (!this.#started || !this.#ready.has(node.id)) {
      const message = `node ${node.id} ${exitText(exit)} before it was ready`;
      // Ctrl-C ends a node that has no handler yet, and this process may hear of that first.
      const code = exit.signal === 'SIGINT' ? EXIT.interrupted : EXIT.software;
      this.#refuse(node, new CliError(code, message, `see the log: ${log}`));
    }
    if (!this.#started) return;
    const advice = `restart it with \`flotilla node start ${node.id}${dataOption(dataDir)}\``;
    if (this.#held.has(node.id)) return note(`node ${node.id} was stopped; ${advice}`);
    note(`node ${node.id} ${exitText(exit)}; ${restart ? 'restarting it' : advice}\n  log: ${log}`);
    if (restart) setTimeout(() => this.#restart(node.id), RESTART_WAIT_MS);
  }

  #restart(id: number): void {
    const { dataDir } = this.#options;
    const now = this.#cluster();
    const node = now.nodes.find((each) => each.id === id);
    // Somebody may have been faster with `flotilla node start` or `stop`.
    if (this.#stopping || node === undefined || isAlive(node.process) || this.#held.has(id)) return;
    this.#spawn(now, node);
    updateLocalCluster(dataDir, (cluster) => ({
      ...cluster,
      nodes: cluster.nodes.map((each) => (each.id === node.id ? { ...each, process: this.#processOf(node.id) } : each)),
    }));
  }
}
