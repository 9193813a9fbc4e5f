/** A full queue refuses a commit before it looks at its ids. This takes out the sends that it would have dropped as duplicates. */
import { queueMode } from '../../../cluster/metadata/index.ts';
import { HEADERS } from '../../../message/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { Operations } from '../../operations/index.ts';
import type { CommitPlan, PlannedRecord } from '../../service/index.ts';
import type { RoutingContext } from '../context.ts';

const LOOKUPS_MAX = 256;
/** No lookup starts later, so that a large commit or a missing leader does not hold up the refusal. */
const LOOKUPS_MS = 5000;

type Parts = Readonly<CommitPlan['parts']>;

interface Claim {
  readonly record: PlannedRecord;
  readonly header: string;
  readonly id: string;
}

/** An id that is no UTF-8 cannot be looked up. */
function claimsOf(record: PlannedRecord): readonly Claim[] {
  const { headers = [] } = record;
  const found = headers.findLast(({ key }) => key === HEADERS.jobId || key === HEADERS.dedupeId);
  if (!found?.value || headers.some(({ key }) => key === HEADERS.debounce)) return [];
  const id = Buffer.from(found.value).toString();
  return Buffer.from(id).equals(found.value) ? [{ record, header: found.key, id }] : [];
}

/** False if a lookup fails, so the refusal stands. A job that the commit settles may free its id. */
async function isTaken(operations: Operations, topic: string, parts: Parts, { header, id }: Claim): Promise<boolean> {
  if (header === HEADERS.dedupeId) {
    const used = await operations.run('isDuplicate', { topic }, { dedupeId: id });
    return used.kind === 'ok' && used.value;
  }
  const holder = await operations.run('findJob', { topic }, { jobId: id });
  if (holder.kind === 'error' || holder.value === null) return false;
  const { partition, offset } = holder.value;
  const settled = parts.find(({ participant }) => participant.index === partition)?.settlements.get(QUEUE_GROUP) ?? [];
  if (settled.some(({ receipts }) => receipts.some((receipt) => receipt.offset === offset))) return false;
  const held = await operations.run('isDuplicate', { topic }, { dedupeId: id, isJobId: true });
  return held.kind === 'ok' && held.value;
}

async function duplicatesIn(
  context: RoutingContext,
  topic: string,
  parts: Parts,
  deadline: number,
): Promise<ReadonlySet<PlannedRecord>> {
  const claims = parts.flatMap(({ batches }) => batches.flatMap(({ records }) => records.flatMap(claimsOf)));
  // The earliest send of each id replaces the later ones.
  claims.sort((left, right) => right.record.sendOrder - left.record.sendOrder);
  const firsts = [...new Map(claims.map((claim) => [`${claim.header} ${claim.id}`, claim])).values()];
  const duplicates = new Set(claims.map(({ record }) => record));
  for (const { record } of firsts) duplicates.delete(record);
  const check = async (claim: Claim): Promise<void> => {
    if (await isTaken(context.operations.internal, topic, parts, claim)) duplicates.add(claim.record);
  };
  while (firsts.length > 0 && context.ports.clock.now() < deadline)
    await Promise.all(firsts.splice(-LOOKUPS_MAX).map(check));
  return duplicates;
}

/** Resolves to whether the plan has changed. */
export async function dropDuplicates(context: RoutingContext, plan: CommitPlan): Promise<boolean> {
  const { topicsById } = context.image();
  const deadline = context.ports.clock.now() + LOOKUPS_MS;
  const byTopic = new Map<string, Parts>();
  for (const part of plan.parts)
    byTopic.set(part.participant.topicId, [...(byTopic.get(part.participant.topicId) ?? []), part]);
  let hasChanged = false;
  for (const [topicId, parts] of byTopic) {
    const topic = topicsById.get(topicId);
    if (topic === undefined || topic.internal || queueMode(topic) === null) continue;
    const duplicates = await duplicatesIn(context, topic.name, parts, deadline);
    if (duplicates.size === 0) continue;
    for (const part of parts) plan.drop(part, duplicates);
    hasChanged = true;
  }
  return hasChanged;
}
