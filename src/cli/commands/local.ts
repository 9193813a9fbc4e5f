/** `flotilla down` and `flotilla up --detach`: the local cluster from outside of `up`. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expandHome, isAlive, requestStop } from '../../platform/runtime/index.ts';
import type { StartedProcess } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { findStarted, readLocalCluster, readStoppedCluster } from '../local-cluster.ts';
import type { FoundCluster } from '../local-cluster.ts';
import { asTyped, counted, PROGRAM, render } from '../output.ts';
import type { Format } from '../output.ts';
import { writeNote } from '../terminal-text.ts';
import { STOP_ALL } from '../up/child-node.ts';
import { restartNotes, upTable, warnAboutPlaintext, passwordNotes } from './up.ts';
import type { UpLine } from './up.ts';

const POLL_MS = 50;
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

/** As {@link findCluster}, without the added nodes that have been unregistered since. */
export async function findCurrentCluster(data: string | undefined): Promise<FoundCluster> {
  const { dataDir, cluster } = findCluster(data);
  if (cluster.nodes.some(({ added }) => added === true))
    await (
      await import('../up/removed-nodes.ts')
    ).forgetUnregistered(dataDir, (line) => writeNote(`flotilla: ${line}`));
  return { dataDir, cluster: readLocalCluster(dataDir) ?? cluster };
}

export async function untilGone(processes: readonly StartedProcess[]): Promise<void> {
  const until = performance.now() + STOP_TIMEOUT_MS;
  while (processes.some(isAlive)) {
    if (performance.now() > until) {
      const pids = processes.filter(isAlive).map(({ pid }) => pid);
      throw new CliError(
        EXIT.temporary,
        `processes still running after ${STOP_TIMEOUT_MS / 1000} s: ${pids.join(', ')}`,
      );
    }
    await new Promise((done) => setTimeout(done, POLL_MS));
  }
}

/** Ends the cluster in order: through `up` when that runs, else node by node. */
export async function down(options: { readonly data?: string; readonly format: Format }): Promise<number> {
  const { dataDir, cluster } = await findCurrentCluster(options.data);
  const nodes = cluster.nodes
    .map((node) => node.process)
    .filter((started): started is StartedProcess => isAlive(started));
  const { supervisor } = cluster;
  const asked = isAlive(supervisor) ? [supervisor] : nodes;
  for (const { pid } of asked) requestStop(pid, isAlive(supervisor) ? 'SIGTERM' : STOP_ALL);
  await untilGone([...asked, ...nodes]);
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

export interface DetachOptions {
  readonly nodes?: number | undefined;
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
  const before = dataDir === null ? null : readStoppedCluster(dataDir);
  const notes = dataDir === null ? [] : await passwordNotes(dataDir, before);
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
  const now = dataDir === null ? null : readLocalCluster(dataDir);
  for (const note of now === null ? [] : [...restartNotes(before, now, options.nodes), ...notes])
    writeNote(`flotilla: ${asTyped(note)}`);
  // Piped, the table keeps the columns that scripts know.
  const controller = process.stdout.isTTY ? (line.controller ?? null) : null;
  const directory = dataDir ?? resolve(line.nodes[0]?.dataDir ?? '.', '..');
  process.stdout.write(
    await render({ value: line, table: () => upTable(line, controller, directory, true) }, options.format),
  );
  return EXIT.ok;
}

/** What the background `up` said when it ended. */
function refusalOf(code: number | null, logFile: string): CliError {
  const said = readFileSync(logFile, 'utf8').trim();
  return new CliError(code ?? EXIT.software, said.replace(/^flotilla: /, ''));
}
