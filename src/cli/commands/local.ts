/** `flotilla down`, `flotilla node start <id>` and `flotilla up --detach`: the local cluster from outside of `up`. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { NodeReport } from '../../node/index.ts';
import { expandHome, isAlive, requestStop } from '../../platform/runtime/index.ts';
import type { StartedProcess } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import {
  adminUrl,
  findStarted,
  kafkaAddress,
  readLocalCluster,
  readStoppedCluster,
  updateLocalCluster,
} from '../local-cluster.ts';
import type { FoundCluster, LocalCluster } from '../local-cluster.ts';
import { asTyped, counted, PROGRAM, render } from '../output.ts';
import type { Format } from '../output.ts';
import { ChildNode, logFileOf, STOP_ALL } from '../up/child-node.ts';
import { callFaultController, faultEndpointOf } from './fault.ts';
import { upTable, warnAboutPlaintext } from './up.ts';
import type { UpLine } from './up.ts';

const POLL_MS = 50;
/** A node that takes longer than this to be ready waits for others. */
const PATIENCE_MS = 3000;
const STOP_TIMEOUT_MS = 60_000;

export function findCluster(data: string | undefined): FoundCluster {
  if (data === undefined) {
    const found = findStarted(process.cwd());
    if (found !== null) return found;
    throw new CliError(
      EXIT.data,
      'no local cluster found for this directory',
      'pass its directory with --data, or start one with `flotilla up`',
    );
  }
  const dataDir = resolve(expandHome(data));
  const cluster = readLocalCluster(dataDir);
  if (cluster === null) throw new CliError(EXIT.data, `no cluster found in ${dataDir}`);
  return { dataDir, cluster };
}

async function untilGone(processes: readonly StartedProcess[]): Promise<boolean> {
  const until = performance.now() + STOP_TIMEOUT_MS;
  while (processes.some(isAlive)) {
    if (performance.now() > until) return false;
    await new Promise((done) => setTimeout(done, POLL_MS));
  }
  return true;
}

/** Ends the cluster in order: through `up` when that runs, else node by node. */
export async function down(options: { readonly data?: string; readonly format: Format }): Promise<number> {
  const { dataDir, cluster } = findCluster(options.data);
  const nodes = cluster.nodes
    .map((node) => node.process)
    .filter((started): started is StartedProcess => isAlive(started));
  const { supervisor } = cluster;
  const asked = isAlive(supervisor) ? [supervisor] : nodes;
  for (const { pid } of asked) requestStop(pid, isAlive(supervisor) ? 'SIGTERM' : STOP_ALL);
  if (!(await untilGone([...asked, ...nodes]))) {
    throw new CliError(
      EXIT.temporary,
      `processes still running after ${STOP_TIMEOUT_MS / 1000} s: ${[...asked, ...nodes]
        .filter(isAlive)
        .map(({ pid }) => pid)
        .join(', ')}`,
    );
  }
  const value = { dataDir, stopped: nodes.length };
  const text =
    nodes.length === 0
      ? `nothing is running in ${dataDir}`
      : `stopped ${counted(nodes.length, 'node')}; \`${PROGRAM} up\` restarts the cluster`;
  process.stdout.write(
    await render(
      {
        value,
        table: () =>
          cluster.temporary && nodes.length > 0
            ? `stopped ${counted(nodes.length, 'node')} and removed the data`
            : text,
      },
      options.format,
    ),
  );
  return EXIT.ok;
}

/** What node `id` waits for when too few nodes run to elect a controller; null: enough do. */
export function missingMajority({ nodes }: Pick<LocalCluster, 'nodes'>, id: number): string | null {
  const [next, ...others] = nodes.filter((node) => node.id !== id && !isAlive(node.process));
  if (next === undefined || (1 + others.length) * 2 < nodes.length) return null;
  return `node ${id} is waiting for a quorum: run \`flotilla node start ${next.id}\` in another terminal`;
}

/** Starts a dead node of the local cluster again, in the background, and waits until it is ready. */
export async function startLocalNode(
  id: number,
  options: { readonly data?: string; readonly format: Format },
): Promise<number> {
  const { dataDir, cluster } = findCluster(options.data);
  const node = cluster.nodes.find((each) => each.id === id);
  if (node === undefined)
    throw new CliError(
      EXIT.data,
      `there is no node ${id} in ${dataDir}`,
      `valid node ids: ${cluster.nodes.map((each) => each.id).join(', ')}`,
    );
  if (isAlive(node.process)) throw new CliError(EXIT.data, `node ${id} is running (pid ${node.process.pid})`);
  const started = performance.now();
  const patience = setTimeout(() => {
    const missing = missingMajority(readLocalCluster(dataDir) ?? cluster, id);
    if (missing !== null) process.stderr.write(`flotilla: ${asTyped(missing)}\n`);
  }, PATIENCE_MS);
  const child = await startNode({ dataDir, cluster }, id).finally(() => clearTimeout(patience));
  const value = {
    id,
    pid: child.pid,
    readyMs: Math.round(performance.now() - started),
    kafka: kafkaAddress(cluster, node),
    admin: adminUrl(cluster, node),
    dataDir: node.dataDir,
  };
  process.stdout.write(
    await render(
      {
        value,
        table: () => `node ${id} is ready after ${value.readyMs} ms (pid ${value.pid}, kafka ${value.kafka})`,
      },
      options.format,
    ),
  );
  return EXIT.ok;
}

/** A node of `up --chaos` must run behind the proxies of the fault controller. */
async function startNode(found: FoundCluster, id: number): Promise<{ readonly pid: number }> {
  const endpoint = faultEndpointOf(found);
  if (endpoint === null) return startChild(found.dataDir, found.cluster, id);
  await callFaultController(endpoint, 'start', { node: id });
  return { pid: readLocalCluster(found.dataDir)?.nodes.find((node) => node.id === id)?.process?.pid ?? 0 };
}

function startChild(dataDir: string, cluster: FoundCluster['cluster'], id: number): Promise<ChildNode> {
  const node = cluster.nodes.find((each) => each.id === id);
  if (node === undefined) throw new CliError(EXIT.data, `there is no node ${id}`);
  return new Promise((ready, failed) => {
    let refusal: CliError | null = null;
    const onReport = (report: NodeReport): void => {
      if (report.kind === 'refused')
        refusal = new CliError(report.exitCode, `node ${id}: ${report.message}`, report.next);
      if (report.kind !== 'ready') return;
      child.release();
      ready(child);
    };
    const onExit = ({ code, signal }: { readonly code: number | null; readonly signal: string | null }): void => {
      failed(
        refusal ??
          new CliError(
            EXIT.software,
            `node ${id} exited (${signal ?? code ?? ''}) before it was ready`,
            `see the log: ${logFileOf(dataDir, id)}`,
          ),
      );
    };
    const child = new ChildNode(dataDir, cluster, node, { onReport, onExit }, { detached: true });
    updateLocalCluster(dataDir, (now) => ({
      ...now,
      nodes: now.nodes.map((each) => (each.id === id ? { ...each, process: child.process } : each)),
    }));
  });
}

export interface DetachOptions {
  readonly data?: string;
  readonly temp?: boolean;
  readonly format: Format;
  /** The command line of the `up` to run, without --detach and -o. */
  readonly args: readonly string[];
}

/** Runs `up` in the background and returns when it is ready. */
export async function upDetached(options: DetachOptions): Promise<number> {
  const dataDir = options.temp === true ? null : resolve(expandHome(options.data ?? 'flotilla-data'));
  // The log is that of a cluster that runs: only `up` of a stopped one begins it anew.
  if (dataDir !== null) readStoppedCluster(dataDir);
  const logFile =
    dataDir === null ? join(tmpdir(), `flotilla-up-${randomUUID()}.log`) : join(dataDir, 'logs', 'up.log');
  mkdirSync(dirname(logFile), { recursive: true });
  const log = dataDir === null ? openSync(logFile, 'wx', 0o600) : openSync(logFile, 'w');
  const script = process.argv[1] ?? '';
  const child = spawn(process.execPath, [script, 'up', ...options.args, '-o', 'json'], {
    detached: true,
    stdio: ['ignore', 'pipe', log],
  });
  closeSync(log);
  const { stdout } = child;
  if (stdout === null) throw new CliError(EXIT.software, 'no pipe to the background process');
  const text = await new Promise<string>((done, failed) => {
    let seen = '';
    stdout.on('data', (chunk: Buffer) => {
      seen += chunk.toString();
      if (seen.includes('\n')) done(seen);
    });
    child.on('exit', (code) => failed(refusalOf(code, logFile)));
  }).finally(() => {
    // A temporary cluster leaves nothing behind. Windows can delete an open file, but not a directory around it.
    if (dataDir === null) rmSync(logFile, { force: true });
  });
  stdout.destroy();
  child.unref();
  const line = JSON.parse(text) as UpLine;
  warnAboutPlaintext(line);
  const directory = dataDir ?? resolve(line.nodes[0]?.dataDir ?? '.', '..');
  process.stdout.write(
    await render({ value: line, table: () => upTable(line, null, directory, true) }, options.format),
  );
  return EXIT.ok;
}

/** What the background `up` said when it ended. */
function refusalOf(code: number | null, logFile: string): CliError {
  const said = readFileSync(logFile, 'utf8').trim();
  return new CliError(code ?? EXIT.software, said.replace(/^flotilla: /, ''));
}
