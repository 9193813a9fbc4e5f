/** `flotilla partition verify`: has one node verify the replicas on all nodes, and follows its progress. */
import type { VerifyReport, VerifyResult } from '../../partition/index.ts';
import { progressBar } from '../backup/progress.ts';
import { retryDelayMs } from '../../platform/ports/index.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, counted, table } from '../output.ts';
import { offsetsText } from './integrity-facts.ts';
import { requirePartition } from './partition.ts';

const POLL_MIN_MS = 20;
const POLL_MAX_MS = 250;

function resultTable({ checkedBytes, checkedReplicas, damaged, mismatches, unchecked, omitted }: VerifyResult): string {
  const rows = [
    ...damaged.map((each) => [
      each.topic,
      each.partition,
      each.node,
      each.endOffset === 0 ? 'key-value store' : offsetsText(each),
      each.repaired ? 'repaired' : 'damaged',
    ]),
    ...mismatches.map((each) => [each.topic, each.partition, each.nodes, offsetsText(each), 'valid copies differ']),
    ...unchecked.map((each) => [each.topic, each.partition, each.node, '-', `not checked: ${each.reason}`]),
  ];
  const summary = `checked ${bytesText(checkedBytes)} in ${counted(checkedReplicas, 'replica')}`;
  if (rows.length === 0) return `${summary}: no damage`;
  const more = omitted === 0 ? '' : `\nand ${omitted} more`;
  return `${table(['topic', 'partition', 'node', 'offsets', 'state'], rows, { wrap: ['state'] })}${more}\n\n${summary}`;
}

async function follow(context: CliContext, admin: string, first: VerifyReport): Promise<VerifyResult> {
  const { access } = context;
  const path = `/v1/verifications/${encodeURIComponent(first.id)}`;
  const bar = progressBar(context);
  const state = { isInterrupted: false };
  context.onInterrupt(() => (state.isInterrupted = true));
  try {
    for (let polls = 0; !state.isInterrupted; polls++) {
      await access.kafka.sleep(retryDelayMs(POLL_MIN_MS, POLL_MAX_MS, polls));
      const { result, checkedBytes, totalBytes } = (await access.get(admin, path)) as VerifyReport;
      if (result !== null) return result;
      if (totalBytes > 0) bar.update(checkedBytes, totalBytes);
    }
  } finally {
    bar.clear();
  }
  await access.post(admin, `${path}/cancel`, 'verify');
  throw new CliError(EXIT.interrupted, 'the verification was cancelled');
}

/** The node that gave the status, if it is reachable and has joined the cluster. */
async function coordinator({ access }: CliContext): Promise<string> {
  const { status, nodes } = await access.statusAndNodes();
  const able = status.brokers.filter(({ node }) => nodes.get(node)?.integrity !== undefined);
  const chosen = able.find(({ node }) => node === status.node) ?? able.find(({ fenced }) => !fenced) ?? able[0];
  if (chosen !== undefined) return chosen.admin;
  throw new CliError(EXIT.unhealthy, 'no reachable node can verify replicas', 'see `flotilla cluster status`');
}

/** Exits with 10 if damage remains, copies differ, or a replica could not be checked. */
export async function verifyPartitions(
  context: CliContext,
  topic: string | undefined,
  index: number | undefined,
  { repair = false }: { readonly repair?: boolean },
): Promise<number> {
  const query = new URLSearchParams({ repair: String(repair) });
  if (topic !== undefined) {
    if (topic !== '@metadata') await requirePartition(context, topic, index ?? 0);
    query.set('topic', topic);
  }
  if (index !== undefined) query.set('partition', String(index));
  const admin = await coordinator(context);
  const first = (await context.access.post(admin, `/v1/verifications?${query.toString()}`, 'verify')) as VerifyReport;
  const result = await follow(context, admin, first);
  await show(context, { value: result, table: () => resultTable(result) });
  const isDamaged = result.damaged.some(({ repaired }) => !repaired);
  if (isDamaged)
    context.note(
      repair
        ? 'damage remains: start any missing replicas and check the node logs; if no copy is left, see `flotilla partition recover --help`'
        : 'the nodes repair damage in the background; add --repair to wait for them',
    );
  return isDamaged || result.mismatches.length + result.unchecked.length > 0 ? EXIT.unhealthy : EXIT.ok;
}
