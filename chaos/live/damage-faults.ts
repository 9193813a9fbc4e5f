/**
 * What a node finds changed when it comes back: files damaged in any way, an empty directory, yesterday's.
 *
 * | fault           | what is hit                                                  | what it costs                             |
 * |-----------------|--------------------------------------------------------------|-------------------------------------------|
 * | damage-segment  | a segment                                                    | a replica: it is copied anew              |
 * | damage-index    | indexes, checkpoints, saved producers                        | nothing: what is derived is derived again |
 * | damage-journal  | what was synced of the journal                               | the node: it refuses, and gets a new disk |
 * | damage-metadata | the metadata log or its snapshot                             | nothing: it is copied from the peers      |
 * | damage-store    | LevelDB: a file of it, or all                                | the node                                  |
 * | wipe, yesterday | the whole directory                                          | the node                                  |
 *
 * Only where the node can know, as in `nemesis/damage-faults.ts`. All others are in sync when it is hit, and one node in a round may
 * lose what it had; whatever it then does but lie is right.
 */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import type { Random } from '../../raft/index.ts';
import { damagingBit, isKnownElsewhere } from '../nemesis/journal-damage.ts';
import { haveNothingInCommon } from '../nemesis/segment-damage.ts';
import { duration, pick } from './fault-context.ts';
import type { LiveFault, LiveFaultContext } from './fault-context.ts';

const PAGE = 4096;
const SEGMENTS = /^logs\/[^@][^/]*\/\d+\.log$/;
const METADATA = /^logs\/@metadata\/.*\.(log|snapshot)$/;
const DERIVED = /^logs\/.*(?<!\.log|\.snapshot|\.part|\.tmp)$/;
const JOURNAL = /^journal\//;
const STORE = /^meta\/[^/]*$/;

/** Everything is in sync, and then one node is down that may lose what it has; null: not now. */
async function spent(context: LiveFaultContext, kind: string, text: string): Promise<number | null> {
  const { cluster, random, note } = context;
  const node = pick(random, cluster.running());
  if (node === null || context.flush !== 'always' || !(await context.settled()) || !context.spendVoter(node))
    return null;
  note(kind, `node ${node}: ${text}`);
  await cluster.kill(node);
  return node;
}

/** Starts it, and lets nothing else happen to the others' disks until it is in sync again. */
async function broughtBack(context: LiveFaultContext, node: number): Promise<void> {
  context.cluster.changedAtRest(node);
  await context.time.pass(duration(context.random, 0, 500));
  context.cluster.start(node);
  await context.settled();
}

/** Files below the node's directory that have something in them, and whose names, from there, match. */
function filesOf({ cluster }: LiveFaultContext, node: number, pattern: RegExp): readonly string[] {
  const directory = cluster.dataDirectory(node);
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => pattern.test(path.slice(directory.length + 1)) && readFileSync(path).length > 0);
}

function flipBit(path: string, bit: number): void {
  const bytes = readFileSync(path);
  bytes[bit >>> 3] = (bytes[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
  writeFileSync(path, bytes);
}

/** What may be done to one file that has something in it. */
export const DAMAGES = {
  flipped: (path: string, random: Random): void => flipBit(path, random.below(readFileSync(path).length * 8)),
  zeroed: (path: string, random: Random): void => {
    const bytes = readFileSync(path);
    const from = random.below(Math.ceil(bytes.length / PAGE)) * PAGE;
    writeFileSync(path, bytes.fill(0, from, Math.min(from + PAGE, bytes.length)));
  },
  truncated: (path: string, random: Random): void => truncateSync(path, random.below(readFileSync(path).length)),
  deleted: (path: string): void => rmSync(path),
} as const;

/** Any of them, or the file changes places with one of `others`. Answers in words what was done. */
function spoil(random: Random, path: string, others: readonly string[] = []): string {
  const name = `${basename(dirname(path))}/${basename(path)}`;
  const other = random.below(5) === 0 ? pick(random, others) : null;
  if (other !== null) {
    renameSync(path, `${path}.swapped`);
    renameSync(other, path);
    renameSync(`${path}.swapped`, other);
    return `${name} swapped with ${basename(dirname(other))}/${basename(other)}`;
  }
  const how = pick(random, Object.keys(DAMAGES) as (keyof typeof DAMAGES)[]) ?? 'flipped';
  DAMAGES[how](path, random);
  return `${name} ${how}`;
}

export const DAMAGE_FAULTS = {
  wipe: async (context) => {
    const node = await spent(context, 'wipe', 'an empty directory');
    if (node === null) return;
    context.cluster.wipe(node);
    await broughtBack(context, node);
  },
  'damage-segment': async (context) => {
    const node = await spent(context, 'damage-segment', 'a segment');
    if (node === null) return;
    const { random } = context;
    const segments = filesOf(context, node, SEGMENTS);
    const path = pick(random, segments);
    // Nothing in a segment says whose it is, but by its batches it is known.
    const others = segments.filter(
      (other) => path !== null && other !== path && haveNothingInCommon(readFileSync(path), readFileSync(other)),
    );
    if (path !== null) context.tell(spoil(random, path, others));
    await broughtBack(context, node);
  },
  'damage-index': async (context) => {
    const { cluster, random, time } = context;
    const node = pick(random, cluster.running());
    if (node === null) return;
    context.note('damage-index', `node ${node}`);
    await cluster.kill(node);
    const files = filesOf(context, node, DERIVED);
    const path = pick(random, files);
    if (path !== null)
      context.tell(
        spoil(
          random,
          path,
          files.filter((other) => other !== path && extname(other) === extname(path)),
        ),
      );
    cluster.changedAtRest(node);
    await time.pass(duration(random, 0, 500));
    cluster.start(node);
  },
  'damage-journal': async (context) => {
    const node = await spent(context, 'damage-journal', 'synced journal data');
    if (node === null) return;
    const { random } = context;
    const files = filesOf(context, node, JOURNAL);
    const path = pick(random, files);
    if (path !== null) {
      const bytes = readFileSync(path);
      const others = files.filter((other) => other !== path).map((other) => readFileSync(other));
      const bit = damagingBit(bytes, random);
      if (random.below(2) === 0 && isKnownElsewhere(bytes, others)) {
        DAMAGES[random.below(2) === 0 ? 'deleted' : 'truncated'](path, random);
        context.tell(`${basename(path)} deleted or truncated`);
      } else if (bit !== null) flipBit(path, bit);
    }
    await broughtBack(context, node);
  },
  'damage-metadata': async (context) => {
    const node = await spent(context, 'damage-metadata', 'the metadata log, or its snapshot');
    if (node === null) return;
    const path = pick(context.random, filesOf(context, node, METADATA));
    if (path !== null) context.tell(spoil(context.random, path));
    await broughtBack(context, node);
  },
  'damage-store': async (context) => {
    const { cluster, random } = context;
    const node = await spent(context, 'damage-store', 'the key-value store');
    if (node === null) return;
    const path = pick(random, filesOf(context, node, STORE));
    if (path === null || random.below(3) === 0) rmSync(join(cluster.dataDirectory(node), 'meta'), { recursive: true });
    else context.tell(spoil(random, path));
    await broughtBack(context, node);
  },
  yesterday: async (context) => {
    const { cluster, random, time } = context;
    const node = await spent(context, 'yesterday', 'an older copy of its directory');
    if (node === null) return;
    const directory = cluster.dataDirectory(node);
    const copy = `${directory}.yesterday`;
    cpSync(directory, copy, { recursive: true });
    cluster.start(node);
    await time.eventually(() => cluster.node(node).ready, 10_000);
    await time.pass(duration(random, 500, 3000));
    if (await context.settled()) {
      await cluster.kill(node);
      rmSync(directory, { recursive: true });
      cpSync(copy, directory, { recursive: true });
      await broughtBack(context, node);
    }
    rmSync(copy, { recursive: true });
  },
} as const satisfies Readonly<Record<string, LiveFault>>;
