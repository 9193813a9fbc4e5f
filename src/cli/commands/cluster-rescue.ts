/** `flotilla cluster rescue`: plans and applies the recovery of a cluster from its surviving data directories, offline. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { nodeId } from '../../../raft/index.ts';
import { DiskError, logsPath, orDiskError } from '../../../storage/index.ts';
import { readDocument, reportDirectories, rescueCluster } from '../../node/index.ts';
import type { RescueReport, RescueSource } from '../../node/index.ts';
import { realPorts } from '../../node/real-ports.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { absolutePath } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { dataOption } from '../local-cluster.ts';
import { asTyped, printableLines, render } from '../output.ts';
import type { Format } from '../output.ts';
import { planText } from './rescue-text.ts';
import { copyingOpener, nodeInDamagedStore } from './store-copies.ts';

const PATHS_MAX = 257;

export interface RescueFlags {
  readonly acceptLoss?: boolean;
  readonly writeReport?: string;
  readonly reports?: readonly string[];
  readonly writePlan?: string;
  readonly plan?: string;
  readonly metadataOf?: number;
  readonly metadataFrom?: readonly string[];
  readonly output: Format;
}

/** Returns its failure, as `clusterRecover` does. */
export async function clusterRescue(paths: readonly string[], flags: RescueFlags): Promise<CliError | null> {
  try {
    await rescue(paths, flags);
    return null;
  } catch (error) {
    if (error instanceof CliError) return error;
    throw error;
  }
}

async function rescue(paths: readonly string[], flags: RescueFlags): Promise<void> {
  const misuse = misuseOf(paths, flags);
  if (misuse !== null) throw new CliError(EXIT.usage, misuse, 'see `flotilla cluster rescue --help`');
  const { ports } = realPorts({ level: 'warn', format: 'human' });
  const sources = (await Promise.all(paths.map((path) => sourcesOf(ports, path)))).flat();
  const metadataFrom = (flags.metadataFrom ?? []).map((text) => {
    const { node, directory } = parsePath(text);
    if (node === undefined) throw new CliError(EXIT.usage, `--metadata-from takes ID=DIRECTORY, not ${text}`);
    return { node: nodeId(node), directory };
  });
  if (flags.writeReport !== undefined) {
    const report = await reportDirectories(sources, { metadataFrom });
    if (report.kind === 'refused') throw new CliError(report.exitCode, report.message, report.next);
    await write(ports, flags.writeReport, report);
    const nodes = report.directories.map(({ node }) => node);
    const text =
      `Wrote the report of node ${nodes.join(', ')} to ${flags.writeReport}. Collect those of all survivors, and run\n` +
      '`flotilla cluster rescue --reports FILE... --write-plan plan.json`.';
    return show({ report: flags.writeReport, nodes }, text, flags);
  }
  const reports: RescueReport[] = [];
  for (const path of flags.reports ?? []) reports.push(await read(ports, 'report', path));
  const plan = flags.plan === undefined ? undefined : await read(ports, 'plan', flags.plan);
  const { metadataOf, acceptLoss: apply = false } = flags;
  const result = await rescueCluster(sources, { apply, plan, reports, metadataOf, metadataFrom, ports });
  if ('kind' in result) throw new CliError(result.exitCode, result.message, result.next);
  if (flags.writePlan !== undefined) await write(ports, flags.writePlan, result.plan);
  const planFile = flags.writePlan ?? flags.plan ?? (reports.length > 0 ? null : undefined);
  const local = sources.map(({ directory }) => dirname(directory)).find(isLocalCluster);
  const upCommand = local === undefined ? null : `flotilla up${dataOption(local, 'up')}`;
  const text = planText(result, { planFile, upCommand });
  await show({ ...result.plan, remainingCommands: [], applied: result.applied }, text, flags);
}

function misuseOf(paths: readonly string[], flags: RescueFlags): string | null {
  const { acceptLoss, writeReport, reports, writePlan, plan, metadataOf, metadataFrom } = flags;
  const isAny = (...values: readonly unknown[]): boolean => values.some((value) => value !== undefined);
  if (Math.max(paths.length, reports?.length ?? 0, metadataFrom?.length ?? 0) > PATHS_MAX)
    return `a rescue takes at most ${PATHS_MAX} directories or reports`;
  if (paths.length === 0 && (isAny(acceptLoss, writeReport, metadataFrom) || !isAny(reports, plan)))
    return 'name the data directory of each surviving node';
  if (isAny(writeReport) && isAny(acceptLoss, reports, writePlan, plan, metadataOf))
    return '--write-report only describes the directories: make the plan with a second command';
  if (isAny(plan) && isAny(reports, writePlan, metadataOf))
    return '--plan names a finished plan, which cannot be changed';
  if (isAny(acceptLoss) && isAny(reports, writePlan))
    return 'all machines must apply the same plan: save it with --write-plan, and then apply it with --plan';
  return null;
}

function parsePath(text: string): { readonly node: number | undefined; readonly directory: string } {
  const [, id, path = text] = (existsSync(text) ? null : /^(\d{1,9})=(.+)$/s.exec(text)) ?? [];
  return { node: id === undefined ? undefined : Number(id), directory: absolutePath(path) };
}

function isLocalCluster(path: string): boolean {
  return existsSync(join(path, 'cluster.json'));
}

/** A directory of `flotilla up` stands for those of its nodes that have data. */
async function sourcesOf(ports: Ports, text: string): Promise<readonly RescueSource[]> {
  const { node, directory } = parsePath(text);
  const localId = (path: string): number | undefined => {
    const [, id] = (isLocalCluster(dirname(path)) ? /^node-(\d{1,9})$/.exec(basename(path)) : null) ?? [];
    return id === undefined ? undefined : Number(id);
  };
  const shared = { ports, storeReader: copyingOpener(ports.keyValues), findNode: nodeInDamagedStore };
  if (!isLocalCluster(directory)) return [{ ...shared, directory, node: node ?? localId(directory) }];
  const nodes = (await ports.disk.list(directory))
    .map(({ name }) => `${directory}/${name}`)
    .filter((path) => localId(path) !== undefined && (existsSync(logsPath(path)) || existsSync(join(path, 'rescue'))));
  if (nodes.length === 0) throw new CliError(EXIT.data, `no node in ${directory} has data`, 'restore a backup');
  return nodes.map((path) => ({ ...shared, directory: path, node: localId(path) }));
}

async function read<Kind extends 'plan' | 'report'>(
  ports: Ports,
  kind: Kind,
  path: string,
): Promise<Exclude<ReturnType<typeof readDocument<Kind>>, string>> {
  const bytes = await orDiskError(ports.disk.readFile(absolutePath(path)));
  const document = bytes instanceof DiskError ? bytes.message : readDocument(ports, kind, bytes);
  if (typeof document !== 'string') return document as Exclude<typeof document, string>;
  throw new CliError(EXIT.data, `cannot use ${path}: ${document}`, `pass the file that --write-${kind} wrote`);
}

async function write({ disk }: Ports, path: string, document: object): Promise<void> {
  const store = async (): Promise<void> => {
    const file = await disk.open(absolutePath(path), 'create');
    try {
      await file.truncate(0);
      await file.write([Buffer.from(`${JSON.stringify(document)}\n`)], 0);
    } finally {
      await file.close();
    }
  };
  const failure = await orDiskError(store());
  if (failure instanceof DiskError) throw new CliError(EXIT.usage, `cannot write ${path}: ${failure.message}`);
}

async function show(value: object, text: string, { output }: RescueFlags): Promise<void> {
  process.stdout.write(await render({ value, table: () => asTyped(printableLines(text)) }, output));
}
