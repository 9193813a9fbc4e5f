/**
 * What `up` leaves for later commands: a cluster file in its data directory, and a pointer to that for the folder in
 * which it was started.
 *
 *   <data>/cluster.json                          nodes, ports, settings; pids and ids of the last start
 *   ~/.flotilla/started/<folder, hash>          path of the data directory (FLOTILLA_HOME instead of ~/.flotilla)
 *
 * A second `up` on the directory takes nodes and ports from there. Commands look for the folder and those above it.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { nodesAre } from '../cluster/health/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import { isAlive, renameOver } from '../platform/runtime/index.ts';
import type { StartedProcess } from '../platform/runtime/index.ts';
import { CliError, EXIT } from './exit-code.ts';

export const LOCAL_NODES_MAX = 32;

export interface LocalNode {
  readonly id: number;
  readonly kafkaPort: number;
  readonly peerPort: number;
  readonly adminPort: number;
  /** Of the optional protocols that are enabled, by name. */
  readonly protocolPorts?: Readonly<Record<string, number>>;
  readonly dataDir: string;
  /** Of its last start; null: it was not started yet, or ended in order. */
  readonly process: StartedProcess | null;
  /** It joined the cluster later, as an observer. */
  readonly added?: true;
}

export interface LocalCluster {
  readonly version: 1;
  readonly host: string;
  /** Null until it is ready for the first time. */
  readonly clusterId: string | null;
  /** `key=value` settings given to all nodes. */
  readonly settings: readonly string[];
  readonly nodes: readonly LocalNode[];
  /** Process of `up`; null: ended in order. */
  readonly supervisor: StartedProcess | null;
  /** Delete everything at the end. */
  readonly temporary: boolean;
  /** Started with `--secure`. */
  readonly secure?: boolean;
  /** Started with `--require-tls`. */
  readonly requireTls?: boolean;
}

function clusterFile(dataDir: string): string {
  return join(dataDir, 'cluster.json');
}

/** Null if the file is missing or is not JSON. */
function readJson(path: string): unknown {
  try {
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** The directory for the CLI's own files. */
export function flotillaHome(): string {
  return process.env['FLOTILLA_HOME'] ?? join(homedir(), '.flotilla');
}

function pointerFile(folder: string): string {
  return join(flotillaHome(), 'started', `${basename(folder)}-${folderHash(folder)}`);
}

/** FNV-1a, twice: names a file, no more. */
function folderHash(folder: string): string {
  const hash = (seed: number): string => {
    let state = seed;
    for (const byte of Buffer.from(folder)) state = Math.imul(state ^ byte, 0x0100_0193) >>> 0;
    return state.toString(16).padStart(8, '0');
  };
  return hash(0x811c_9dc5) + hash(0x1234_5678);
}

function writeWhole(path: string, text: string): void {
  const temporary = `${path}.${process.pid}`;
  writeFileSync(temporary, text);
  renameOver(temporary, path);
}

/** Null: there is none. Refuses a file that is none of ours. */
export function readLocalCluster(dataDir: string): LocalCluster | null {
  const path = clusterFile(dataDir);
  if (!existsSync(path)) return null;
  const value = readJson(path) as Partial<LocalCluster> | null;
  if (value?.version !== 1 || !Array.isArray(value.nodes) || !Array.isArray(value.settings)) {
    throw new CliError(
      EXIT.config,
      `${path} is corrupt or was written by an unsupported version`,
      'choose another directory with --data, or restore the file from a backup',
    );
  }
  return value as LocalCluster;
}

/** As {@link readLocalCluster}; refuses a cluster that runs, and the directory of a single node. */
export function readStoppedCluster(dataDir: string): LocalCluster | null {
  const cluster = readLocalCluster(dataDir);
  // Its owner would take our files there for damage.
  if (cluster === null && existsSync(join(dataDir, 'journal')))
    throw new CliError(
      EXIT.config,
      `${dataDir} is the data directory of a single node, not a cluster created by \`up\``,
      'choose another directory with --data, or start that node with `flotilla node`',
    );
  const left = cluster?.nodes.find((node) => isAlive(node.process));
  const owner = cluster !== null && isAlive(cluster.supervisor) ? cluster.supervisor : null;
  if (cluster === null || (owner === null && left === undefined)) return cluster;
  const running =
    owner === null
      ? `node ${left?.id} of the cluster in ${dataDir} is already running (pid ${left?.process?.pid})`
      : `the cluster in ${dataDir} is already running (pid ${owner.pid})`;
  const stopped = cluster.nodes.filter((node) => !isAlive(node.process)).map(({ id }) => id);
  const data = dataOption(dataDir);
  const down = `\`flotilla down${data}\``;
  throw new CliError(
    EXIT.config,
    running,
    stopped.length === 0
      ? `stop it with ${down}, or choose another directory with --data`
      : `${nodesAre(stopped)} stopped: run \`flotilla node start${data}\`\nor stop the whole cluster with ${down}`,
  );
}

/** What a command that is typed here needs to mean the cluster in `dataDir`: nothing, or ` --data …`. `up` follows no pointer. */
export function dataOption(dataDir: string, command?: 'up'): string {
  const pointed = command === 'up' ? null : pointedFrom(process.cwd());
  if (dataDir === (pointed ?? resolve('flotilla-data'))) return '';
  const inside = relative(process.cwd(), dataDir);
  const path = inside === '' || inside.startsWith('..') ? dataDir : inside;
  return ` --data ${/^[\w./:\\-]+$/.test(path) ? path : `"${path}"`}`;
}

/** Only these are ignored, because the directory may hold the user's own files too. */
const OWN_FILES = [
  '.gitignore',
  'cluster.json*',
  'control.json',
  'faults.json',
  'disk-records/',
  'fault-claims/',
  'logs/',
  'node-[0-9]*/',
  'security/',
];

/** Creates the data directory, and keeps its keys and data out of git. An existing `.gitignore` is left alone. */
export function prepareDataDirectory(dataDir: string): void {
  mkdirSync(dataDir, { recursive: true });
  const path = join(dataDir, '.gitignore');
  if (!existsSync(path)) writeFileSync(path, OWN_FILES.map((name) => `/${name}\n`).join(''));
}

export function writeLocalCluster(dataDir: string, cluster: LocalCluster): void {
  mkdirSync(dataDir, { recursive: true });
  writeWhole(clusterFile(dataDir), `${JSON.stringify(cluster, null, 2)}\n`);
}

/** Replaces some members of what is written now. */
export function updateLocalCluster(dataDir: string, change: (cluster: LocalCluster) => LocalCluster): void {
  const cluster = readLocalCluster(dataDir);
  if (cluster !== null) writeLocalCluster(dataDir, change(cluster));
}

/**
 * Later commands in `folder`, and below it, mean the cluster in `dataDir`. A home that cannot be written is no trouble:
 * then --bootstrap it is.
 */
export function rememberStarted(folder: string, dataDir: string): void {
  const path = pointerFile(folder);
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeWhole(path, dataDir);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
  }
}

function pointedFrom(folder: string): string | null {
  const path = pointerFile(folder);
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : null;
}

export interface FoundCluster {
  readonly dataDir: string;
  readonly cluster: LocalCluster;
}

/** The cluster that `up` last started in `folder` or above; null: none. */
export function findStarted(folder: string): FoundCluster | null {
  for (let at = resolve(folder); ; at = dirname(at)) {
    for (const dataDir of [pointedFrom(at) ?? [], join(at, 'flotilla-data')].flat()) {
      const cluster = readLocalCluster(dataDir);
      if (cluster !== null) return { dataDir, cluster };
    }
    if (dirname(at) === at) return null;
  }
}

/** `host:port` on the cluster's machine; an IPv6 address stands in brackets. */
export function addressOf({ host }: LocalCluster, port: number): string {
  return formatAddress({ host, port });
}

export function kafkaAddress(cluster: LocalCluster, node: LocalNode): string {
  return addressOf(cluster, node.kafkaPort);
}

export function adminAddress(cluster: LocalCluster, node: LocalNode): string {
  return addressOf(cluster, node.adminPort);
}

export function adminUrl(cluster: LocalCluster, node: LocalNode): string {
  const isTls =
    cluster.secure === true
      ? !cluster.settings.includes('admin.tls=false')
      : cluster.settings.includes('admin.tls=true');
  return `${isTls ? 'https' : 'http'}://${adminAddress(cluster, node)}`;
}
