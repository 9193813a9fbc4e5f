/** Damages segments on all members. Each committed batch keeps one intact copy, so no entry may be lost and no directory is replaced. */
import type { Random } from '../../raft/index.ts';
import { BATCH_HEADER_SIZE, batchEndOffset, intactHeader } from '../../storage/batch/index.ts';
import { pick } from '../nemesis/harm.ts';
import type { Deed, Schedule } from '../schedule/index.ts';
import { violated } from '../workload/index.ts';
import type { LogNodes } from './log-nodes.ts';
import { until } from './log-run.ts';

export const ROT_SCRUB_MS = 3000;
/** The base offset and the length of a batch. */
const PREFIX_BYTES = 12;

/** A replay would otherwise act before it looks. */
const STRIKE_DELAY_MS = 1e-6;

interface Copy {
  /** The same on every node. */
  readonly batch: string;
  readonly node: number;
  readonly path: string;
  readonly from: number;
  readonly length: number;
}

/** The committed batches in the node's segments, up to the first damage in each. */
function copiesOn(nodes: LogNodes, node: number): readonly Copy[] {
  const { disk } = nodes.machine(node);
  const copies: Copy[] = [];
  for (const [name, log] of nodes.process(node)?.logs ?? []) {
    const { logStart, highWatermark } = log.status();
    for (const path of disk.paths().filter((each) => each.includes(`/log-${name}/`) && each.endsWith('.log'))) {
      const bytes = Buffer.from(disk.durableBytes(path) ?? []);
      for (let from = 0; from + BATCH_HEADER_SIZE <= bytes.length;) {
        const batch = bytes.subarray(from, from + PREFIX_BYTES + bytes.readUInt32BE(from + 8));
        const header = intactHeader(batch);
        if (typeof header === 'string' || batchEndOffset(batch) > highWatermark) break;
        if (header.baseOffset >= logStart)
          copies.push({ batch: `${name} ${header.baseOffset} ${header.term}`, node, path, from, length: batch.length });
        from += batch.length;
      }
    }
  }
  return copies;
}

function damageOf({ node, path, from, length }: Copy, random: Random): Deed {
  if (random.below(4) === 0) return { kind: 'zero-bytes', node, path, from, length };
  return { kind: 'flip-bit', node, path, bit: 8 * from + random.below(8 * length) };
}

/** `schedule` is null in a replay, which only repeats the looks at the nodes: `status()` can send a health report. */
export function startRot(
  nodes: LogNodes,
  schedule: Schedule | null,
  { rotEveryMs, milliseconds }: { readonly rotEveryMs: number; readonly milliseconds: number },
): void {
  const { world } = nodes;
  const random = world.random.fork('rot');
  /** A batch is struck once, which spares one of its copies. */
  const struck = new Set<string>();
  const strike = (copies: readonly Copy[]): void => {
    if (schedule === null) return;
    const victims: Copy[] = [];
    for (let left = 1 + random.below(4); left > 0; left -= 1) {
      const kept = pick(
        random,
        copies.filter(({ node }) => nodes.isFounder(node)),
      );
      if (kept === null || struck.has(kept.batch)) continue;
      struck.add(kept.batch);
      victims.push(
        ...copies.filter(({ batch, node }) => batch === kept.batch && node !== kept.node && random.below(4) > 0),
      );
    }
    for (const node of new Set(victims.map((copy) => copy.node))) {
      if (!schedule.act({ kind: 'kill', node })) continue;
      for (const copy of victims) if (copy.node === node) schedule.act(damageOf(copy, random));
      schedule.act({ kind: 'start', node });
    }
  };
  const look = (): void => {
    const copies = nodes.numbers().flatMap((node) => copiesOn(nodes, node));
    world.decide(world.now() + STRIKE_DELAY_MS, () => strike(copies));
  };
  for (let at = rotEveryMs; at < milliseconds; at += rotEveryMs) world.decide(world.now() + at, look);
}

/** After the faults, a whole pass of the scrub leaves no damage. */
export async function checkHealed(nodes: LogNodes): Promise<void> {
  await nodes.world.runFor(3 * ROT_SCRUB_MS);
  await until(nodes, 'L7', () => [
    ...nodes.problems(),
    ...nodes.numbers().flatMap((node) =>
      [...(nodes.process(node)?.logs.values() ?? [])].flatMap((log) => {
        const { name, damaged, problems } = log.status();
        return damaged.length === 0 ? [] : [`${name} on node ${node}: ${problems.join('; ')}`];
      }),
    ),
  ]);
  const stop = nodes.ends.find(({ reason }) => reason.includes('damaged'));
  if (stop !== undefined) violated('S6', `node ${stop.node} stopped although a copy was intact: ${stop.reason}`);
}
