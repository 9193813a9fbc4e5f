/** The sends of a transaction that the client leaves out, because plain sends would have dropped them as duplicates. */
import { HEADERS, headerText } from '../../message/index.ts';
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { CommitAck } from '../queue/commit-call.ts';
import { queueOperation } from '../queue/queue-operation.ts';
import type { DraftSend } from './atomic-draft.ts';
import { jobHolding } from './jobs/dedupe-sender.ts';
import { messageId } from './message.ts';

const LOOKUPS_MAX = 256;

/** Keeps the first send of each id. Left to the cluster, whichever partition claims the id first would win. */
export function withoutRepeatedIds(sends: readonly DraftSend[]): readonly DraftSend[] {
  const seen = new Set<string>();
  return sends.filter(({ record: { topic, headers = [] }, isQueue }) => {
    if (!isQueue || headers.some(({ key }) => key === HEADERS.debounce)) return true;
    const header = headers.findLast(({ key }) => key === HEADERS.jobId || key === HEADERS.dedupeId);
    if (!header?.value) return true;
    const id = `${topic} ${header.key} ${Buffer.from(header.value).toString('latin1')}`;
    const isFirst = !seen.has(id);
    seen.add(id);
    return isFirst;
  });
}

/** False also if the cluster does not tell. The refusal of the commit then stands. */
async function isDuplicate(kafka: KafkaClient, topic: string, dedupeId: string, isJobId?: true): Promise<boolean> {
  try {
    return await kafka.within(queueOperation<boolean>(kafka, 'isDuplicate', { topic }, { dedupeId, isJobId }));
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return false;
  }
}

/** Leaves out each send with a used `dedupeId`, or with the id of an unfinished job that this transaction does not acknowledge. */
export async function withoutHeldIds(
  kafka: KafkaClient,
  sends: readonly DraftSend[],
  acks: readonly CommitAck[],
): Promise<readonly DraftSend[]> {
  const freed = new Set(
    acks.map(({ source: { topic }, receipt: { partition, offset } }) => messageId({ topic, partition, offset })),
  );
  const sources = new Set(acks.map(({ source }) => source.topic));
  const isHeld = async ({ record: { topic, headers = [] }, isQueue }: DraftSend): Promise<boolean> => {
    if (!isQueue || headers.some(({ key }) => key === HEADERS.debounce)) return false;
    const dedupeId = headerText(headers, HEADERS.dedupeId);
    if (dedupeId !== null) return isDuplicate(kafka, topic, dedupeId);
    const jobId = headerText(headers, HEADERS.jobId);
    if (jobId === null) return false;
    // This needs no permission to read, but does not say which job has the id.
    if (!sources.has(topic) && (await isDuplicate(kafka, topic, jobId, true))) return true;
    const holder = await jobHolding(kafka, topic, jobId);
    return holder !== null && !freed.has(messageId(holder));
  };
  const held: boolean[] = [];
  while (held.length < sends.length)
    held.push(...(await Promise.all(sends.slice(held.length, held.length + LOOKUPS_MAX).map(isHeld))));
  return sends.filter((_send, at) => held[at] !== true);
}
