/**
 * `cluster rescue`, on the directories of stopped nodes. See docs/operate/rescue.md.
 *
 * ```
 *  inspect each directory ─▶ reports ─▶ one plan ─▶ check that nothing has changed ─▶ apply it to each directory
 * ```
 */
import { present } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { DamagedDirectory, DirectoryReplacement, logsPath } from '../../../storage/index.ts';
import { workerNodeId } from '../../config/index.ts';
import { formatAddress } from '../../platform/ports/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { isListening } from '../is-listening.ts';
import { SalvagedMetadata } from '../salvage/salvaged-metadata.ts';
import type { StartRefused } from '../start-node.ts';
import { applyBySalvage, applyInPlace } from './apply-plan.ts';
import { haveParted } from './choose-metadata.ts';
import { clearAbandoned, findDirectories, finishReplacements } from './directories.ts';
import type { RescueSource, SurvivorDirectory } from './directories.ts';
import { inspect, salvagedMetadataOf } from './inspect.ts';
import type { Inspection } from './inspect.ts';
import { makePlan } from './make-plan.ts';
import { withId } from './plan.ts';
import type { RescuePlan } from './plan.ts';
import { orRefused, Refusal } from './refusal.ts';
import type { DirectoryReport, MetadataReport, RescueReport } from './report.ts';

export interface ReportOptions {
  /** Copies of other nodes' metadata logs, on the first source's disk. They fill holes in those of the sources. */
  readonly metadataFrom?: readonly { readonly node: NodeId; readonly directory: string }[];
}

export interface RescueOptions extends ReportOptions {
  /** False: change nothing. */
  readonly apply: boolean;
  /** Default: a plan is made from `reports` and the sources. */
  readonly plan?: RescuePlan | undefined;
  /** Of the survivors on other machines. */
  readonly reports?: readonly RescueReport[];
  /** Decides between the two sides of an earlier forced quorum. */
  readonly metadataOf?: number | undefined;
  /** For probing the lost nodes. Default: those of the first source. */
  readonly ports?: Ports;
}

export interface RescueResult {
  readonly plan: RescuePlan;
  readonly applied: boolean;
}

interface Survivor extends SurvivorDirectory {
  /** Null while its contents are being replaced. */
  readonly inspection: Inspection | null;
}

export function reportDirectories(
  sources: readonly RescueSource[],
  options: ReportOptions = {},
): Promise<RescueReport | StartRefused> {
  const report = async (): Promise<RescueReport> => {
    const directories = await reportsOf(await inspectAll(sources), options);
    return withId(present(sources[0], 'a source').ports, { kind: 'report', version: 1, directories } as const);
  };
  return orRefused(report());
}

export function rescueCluster(
  sources: readonly RescueSource[],
  options: RescueOptions,
): Promise<RescueResult | StartRefused> {
  return orRefused(rescue(sources, options));
}

async function rescue(sources: readonly RescueSource[], options: RescueOptions): Promise<RescueResult> {
  const ports = present(options.ports ?? sources[0]?.ports, 'ports');
  if (options.apply) await finishReplacements(sources);
  const survivors = await inspectAll(sources);
  const remote = (options.reports ?? []).flatMap(({ directories }) => directories);
  const isRepeatable = remote.length === 0 && options.metadataOf === undefined;
  const plan =
    options.plan ??
    (isRepeatable ? begunPlan(survivors) : null) ??
    withId(ports, makePlan([...(await reportsOf(survivors, options)), ...remote], options.metadataOf));
  for (const survivor of survivors) refuseChanged(plan, survivor);
  refuseMissingWorker(plan, survivors);
  const remaining = survivors.filter((survivor) => !isDone(plan, survivor));
  await refuseRunning(ports, plan, remaining);
  if (!options.apply) return { plan, applied: false };
  await refuseMountedEntries(plan, remaining);
  await refuseWithoutSpace(plan, remaining);
  // The new voter comes first: it may need the metadata of the other directories.
  const isVoter = ({ config }: Survivor): boolean => plan.metadata.isForced && config.node === plan.metadata.node;
  for (const survivor of remaining.toSorted((left, right) => Number(isVoter(right)) - Number(isVoter(left)))) {
    if (plannedFor(plan, survivor)?.damage === null) await applyInPlace(plan, survivor);
    else {
      const metadata = isVoter(survivor) ? await plannedMetadata(plan, survivor, survivors, options) : null;
      await applyBySalvage(plan, survivor, metadata, present(survivor.inspection, 'an inspection').metadataDirectory);
    }
  }
  for (const survivor of survivors) await clearAbandoned(survivor);
  return { plan, applied: true };
}

async function inspectAll(sources: readonly RescueSource[]): Promise<readonly Survivor[]> {
  const survivors: Survivor[] = [];
  for (const each of await findDirectories(sources)) {
    const inspection = each.interrupted === null ? await inspect(each) : null;
    // The preview holds the recovered journal in memory.
    Object.assign(each, { preview: 'it has been inspected' });
    survivors.push({ ...each, inspection });
  }
  return survivors;
}

async function reportsOf(survivors: readonly Survivor[], options: ReportOptions): Promise<readonly DirectoryReport[]> {
  const reports: DirectoryReport[] = [];
  for (const survivor of survivors) {
    if (survivor.inspection === null) throw interruption(survivor);
    const { report } = survivor.inspection;
    if (report.metadata.missing.length === 0) reports.push(report);
    else {
      const mergedWith = [...survivors.map(({ config }) => config), ...(options.metadataFrom ?? [])].map(
        ({ node }) => node,
      );
      const merged = salvagedMetadataOf(await mergedMetadata(report, survivors, options));
      reports.push({ ...report, metadata: { ...merged, mergedWith } });
    }
  }
  return reports;
}

/** The metadata of `own`, completed from all logs of the same history. */
async function mergedMetadata(
  own: DirectoryReport,
  survivors: readonly Survivor[],
  options: ReportOptions,
): Promise<SalvagedMetadata> {
  const { disk } = present(survivors[0], 'a survivor').ports;
  const sources: DamagedDirectory[] = [];
  for (const { ports, inspection } of survivors)
    if (inspection !== null) sources.push(await DamagedDirectory.open(ports.disk, inspection.metadataDirectory));
  for (const { directory } of options.metadataFrom ?? []) {
    if (!(await disk.exists(logsPath(directory))))
      throw new Refusal(`${directory} has no logs/`, 'correct --metadata-from');
    sources.push(await DamagedDirectory.open(disk, directory));
  }
  const logs: { readonly source: DamagedDirectory; readonly metadata: MetadataReport }[] = [];
  for (const source of sources)
    logs.push({ source, metadata: salvagedMetadataOf(await SalvagedMetadata.read([source])) });
  if (new Set(logs.flatMap(({ metadata }) => metadata.clusterId ?? [])).size > 1)
    throw new Refusal('the directories belong to different clusters', 'pass those of one cluster');
  const related = logs.filter((log) => !haveParted(log, own));
  return SalvagedMetadata.read(
    related.map(({ source }) => source),
    related.map(({ metadata }) => metadata.history.end),
  );
}

async function plannedMetadata(
  { metadata: planned }: RescuePlan,
  { ports, inspection, config }: Survivor,
  survivors: readonly Survivor[],
  options: ReportOptions,
): Promise<SalvagedMetadata> {
  const { report, metadataDirectory } = present(inspection, 'an inspection');
  const metadata = await (report.metadata.missing.length > 0
    ? mergedMetadata(report, survivors, options)
    : SalvagedMetadata.read([await DamagedDirectory.open(ports.disk, metadataDirectory)]));
  const { history, missing } = salvagedMetadataOf(metadata);
  if (history.end === planned.end && JSON.stringify(missing) === JSON.stringify(planned.missing)) return metadata;
  throw new Refusal(
    `the metadata of node ${config.node} is not what the plan was made from`,
    'pass the same directories and --metadata-from as for its report',
  );
}

function planIn({ interrupted, inspection }: Survivor): RescuePlan | null {
  return interrupted ?? inspection?.note?.plan ?? null;
}

function plannedFor(plan: RescuePlan, { config }: Survivor): RescuePlan['survivors'][number] | undefined {
  return plan.survivors.find(({ node }) => node === config.node);
}

function isUnchanged(plan: RescuePlan, survivor: Survivor): boolean {
  const digest = plannedFor(plan, survivor)?.digest;
  return planIn(survivor)?.id === plan.id || (digest !== undefined && digest === survivor.inspection?.report.digest);
}

function isDone(plan: RescuePlan, { inspection }: Survivor): boolean {
  return inspection?.note?.plan?.id === plan.id && inspection.note.isUnfinished !== true;
}

/** The plan of an earlier run on exactly these directories, unless the cluster has gone on since. */
function begunPlan(survivors: readonly Survivor[]): RescuePlan | null {
  const fits = (plan: RescuePlan | null): boolean =>
    plan?.survivors.length === survivors.length && survivors.every((each) => isUnchanged(plan, each));
  return survivors.map(planIn).find(fits) ?? null;
}

function interruption({ config, interrupted }: Survivor): Refusal {
  const nodes = interrupted?.survivors.map(({ node }) => node).join(', ');
  return new Refusal(
    `a rescue of ${config.dataDirectory} was interrupted`,
    `repeat that command with --accept-loss; its survivors were nodes ${nodes}`,
  );
}

function refuseChanged(plan: RescuePlan, survivor: Survivor): void {
  const { node, dataDirectory } = survivor.config;
  if (isUnchanged(plan, survivor)) return;
  if (survivor.interrupted !== null) throw interruption(survivor);
  throw new Refusal(
    plannedFor(plan, survivor) === undefined
      ? `node ${node} is not a survivor of this plan`
      : `${dataDirectory} has changed since its report was written`,
    'stop all nodes, write new reports on all machines, and make a new plan',
  );
}

function refuseMissingWorker(plan: RescuePlan, local: readonly Survivor[]): void {
  for (const { node, directory } of plan.survivors) {
    const worker = Number(/\/workers\/(\d+)$/.exec(directory)?.[1] ?? 0);
    const isHere = local.some(({ machine }) => workerNodeId(machine, worker) === node);
    if (isHere && !local.some(({ config }) => config.node === node))
      throw new Refusal(
        `${directory} has no data, but the plan counts node ${node} as a survivor`,
        'mount it, or write new reports on all machines and make a new plan',
      );
  }
}

/** A second quorum beside one that still runs would split the cluster. */
async function refuseRunning(ports: Ports, plan: RescuePlan, local: readonly Survivor[]): Promise<void> {
  const isLocal = (node: NodeId): boolean => local.some(({ config }) => config.node === node);
  const probed = plan.addresses.filter(({ node }) => plan.lostNodes.includes(node) || isLocal(node));
  const running = probed[(await Promise.all(probed.map((peer) => isListening(ports, peer)))).indexOf(true)];
  if (running === undefined) return;
  const message = `node ${running.node} accepts connections at ${formatAddress(running)}`;
  if (isLocal(running.node)) throw new Refusal(message, 'stop all nodes first');
  throw new Refusal(
    `${message}, but the plan counts it as lost`,
    'stop it, and include its directory if it has data. While a majority of the voters runs, use `flotilla cluster salvage` instead',
  );
}

async function refuseMountedEntries(plan: RescuePlan, survivors: readonly Survivor[]): Promise<void> {
  for (const { ports, config } of survivors.filter((each) => plannedFor(plan, each)?.damage !== null)) {
    const mounted = await new DirectoryReplacement(ports.disk, config.dataDirectory).mountedEntry();
    if (mounted !== null)
      throw new Refusal(
        `${mounted} is on another volume, so ${config.dataDirectory} cannot be rebuilt in place`,
        'copy the directory to one volume with `cp -aL`, and rescue it there',
        78,
      );
  }
}

async function refuseWithoutSpace(plan: RescuePlan, survivors: readonly Survivor[]): Promise<void> {
  const needed = new Map<Ports['disk'], Map<number, number>>();
  for (const survivor of survivors) {
    const [{ disk }, path] = [survivor.ports, survivor.config.dataDirectory];
    // An interrupted copy may still take the space.
    await clearAbandoned(survivor);
    const devices = needed.get(disk) ?? new Map<number, number>();
    const device = (await disk.deviceOf?.(path)) ?? 0;
    const bytes = (devices.get(device) ?? 0) + (plannedFor(plan, survivor)?.neededBytes ?? 0);
    needed.set(disk, devices.set(device, bytes));
    const free = await disk.freeBytes(path);
    if (free < bytes)
      throw new Refusal(
        `the rescue needs ${bytes} bytes on the volume of ${path}, and ${free} are free`,
        'grow the volume, or copy the directory to a larger one and rescue it there',
        78,
      );
  }
}
