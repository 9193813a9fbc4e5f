/** Finds the data directories of a rescue, one for each worker, and the node that each belongs to. */
import { nodeId } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import {
  DirectoryReplacement,
  KeyValueError,
  logsPath,
  ownerOfDirectory,
  previewDirectory,
} from '../../../storage/index.ts';
import type { KeyValueOpener } from '../../../storage/index.ts';
import { nodeConfig, readSettings, workerDirectory, workerNodeId } from '../../config/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { existingWorkers } from '../workers/existing-workers.ts';
import { readDocument } from './plan.ts';
import type { RescuePlan } from './plan.ts';
import { Refusal } from './refusal.ts';

/** The `data.dir` of one stopped machine. */
export interface RescueSource {
  readonly ports: Ports;
  readonly directory: string;
  /** Its `node.id`. Needed only if the directory no longer tells. */
  readonly node?: number | undefined;
  /** `key=value` of node settings, such as the size of journal files. */
  readonly settings?: readonly string[];
  /** Opens a key-value store without changing its files. Default: `ports.keyValues`. */
  readonly storeReader?: KeyValueOpener;
  /** The last resort for the node id of a damaged directory. */
  readonly findNode?: (directory: string) => Promise<number | null>;
}

export interface SurvivorDirectory {
  readonly ports: Ports;
  readonly config: NodeConfig;
  /** The id of its first worker. */
  readonly machine: number;
  /** Its contents as a start would find them, or why the key-value store cannot be read. */
  readonly preview: Pick<Ports, 'disk' | 'keyValues'> | string;
  /** The plan whose replacement of the contents was interrupted. Nothing else can be read until it is finished. */
  readonly interrupted: RescuePlan | null;
}

/** What a rescue leaves beside the data while it replaces it. */
interface InterruptedPlan {
  readonly node: number;
  readonly plan: unknown;
}

/** Rejects with `Refusal`, or the disk's error. */
export async function findDirectories(sources: readonly RescueSource[]): Promise<readonly SurvivorDirectory[]> {
  const found: SurvivorDirectory[] = [];
  for (const source of sources) found.push(...(await directoriesOf(source)));
  return found;
}

/** A replacement that is committed can only go forward, whichever plan follows. */
export async function finishReplacements(sources: readonly RescueSource[]): Promise<void> {
  for (const { ports, directory } of sources) {
    const workers = await existingWorkers(ports.disk, directory);
    for (const worker of 'kind' in workers ? [] : [0, ...workers]) {
      const path = workerDirectory(directory, worker);
      const replacement = await replacementOf(ports, path);
      const committed = await replacement.committed();
      if (committed !== null) await replacement.finish(decodeInterrupted(ports, path, committed).interrupted.id);
    }
  }
}

/** Removes what an interrupted rescue has built. One that still runs holds the lock of its new directory. */
export async function clearAbandoned({ ports, config: { dataDirectory } }: SurvivorDirectory): Promise<void> {
  const replacement = await replacementOf(ports, dataDirectory);
  const store = `${replacement.building}/meta`;
  try {
    if (await ports.disk.exists(store)) await (await ports.keyValues.openKeyValue(store)).close();
  } catch (error) {
    if (!(error instanceof KeyValueError)) throw error;
    if (error.kind === 'locked') throw new Refusal(`another rescue of ${dataDirectory} is running`, 'wait for it', 78);
  }
  await replacement.clear();
}

async function replacementOf({ disk }: Ports, path: string): Promise<DirectoryReplacement> {
  const replacement = new DirectoryReplacement(disk, path);
  const foreign = await replacement.foreignEntry();
  if (foreign === null) return replacement;
  throw new Refusal(
    `${path}/rescue holds ${JSON.stringify(foreign)}, which is not Flotilla's`,
    'move it out of the data directory',
    78,
  );
}

export function encodeInterrupted(node: NodeId, plan: RescuePlan): Uint8Array {
  return Buffer.from(JSON.stringify({ node, plan } satisfies InterruptedPlan));
}

async function directoriesOf(source: RescueSource): Promise<readonly SurvivorDirectory[]> {
  const { ports, directory } = source;
  const workers = await existingWorkers(ports.disk, directory);
  if ('kind' in workers) throw new Refusal(workers.message, workers.next, workers.exitCode);
  const opened = [];
  for (const worker of [0, ...workers]) {
    const found = await look(source, workerDirectory(directory, worker));
    if (found !== null) opened.push({ worker, ...found });
  }
  if (opened.length === 0)
    throw new Refusal(`${directory} is not a data directory`, 'pass the data.dir of each node that still has its data');
  const told = opened.flatMap(({ node, worker }) => (node === null ? [] : node - workerNodeId(0, worker)));
  const machine = source.node ?? told[0] ?? (await source.findNode?.(directory)) ?? null;
  if (machine === null)
    throw new Refusal(`${directory} no longer says which node it belongs to`, `pass it as ID=${directory}`);
  const other = told.find((each) => each !== machine);
  if (other !== undefined)
    throw new Refusal(`${directory} has data of node ${other}, not of node ${machine}`, 'correct the id or the path');
  return opened.map(({ worker, preview, interrupted }) => {
    const config = configOf(source, workerNodeId(machine, worker), workerDirectory(directory, worker));
    return { ports, config, machine, preview, interrupted };
  });
}

/** Null: it holds no data. */
async function look(
  { ports, storeReader = ports.keyValues }: RescueSource,
  path: string,
): Promise<(Pick<SurvivorDirectory, 'preview' | 'interrupted'> & { readonly node: NodeId | null }) | null> {
  const { disk } = ports;
  const committed = await (await replacementOf(ports, path)).committed();
  if (committed !== null) return { preview: 'a rescue is unfinished', ...decodeInterrupted(ports, path, committed) };
  if (!(await disk.exists(logsPath(path)))) return null;
  const owner = await ownerOfDirectory(disk, path);
  try {
    const { node, ...preview } = await previewDirectory(disk, storeReader, path);
    return { node: owner ?? node, preview, interrupted: null };
  } catch (error) {
    if (!(error instanceof KeyValueError)) throw error;
    if (error.kind === 'locked') throw new Refusal(`${path} is in use by another process`, 'stop all nodes first', 78);
    if (error.kind === 'full') throw new Refusal(error.message, 'free space in the temporary directory', 78);
    return { node: owner, preview: `${path}/meta is damaged: ${error.message}`, interrupted: null };
  }
}

function decodeInterrupted(ports: Ports, path: string, bytes: Uint8Array): { node: NodeId; interrupted: RescuePlan } {
  const [, node, plan = ''] = /^\{"node":(\d{1,9}),"plan":(.*)\}$/s.exec(Buffer.from(bytes).toString()) ?? [];
  const interrupted = readDocument(ports, 'plan', Buffer.from(plan));
  if (typeof interrupted !== 'string') return { node: nodeId(Number(node)), interrupted };
  throw new Refusal(`${path}/rescue/plan.json is unusable: ${interrupted}`, 'see docs/internals/rescue.md');
}

function configOf({ settings = [] }: RescueSource, node: NodeId, directory: string): NodeConfig {
  const flags = [...settings, `node.id=${node}`, `data.dir=${directory}`];
  const read = readSettings({ file: null, environment: {}, flags });
  const made = read.kind === 'invalid' ? read : nodeConfig(read);
  if (made.kind === 'invalid') throw new Refusal(made.problems.join('; '), 'correct the id or the path', 78);
  return made.config;
}
