/** Asks about the children and the parent of a job, with retries. */
import { WAIT_LIMITS } from '../../message/index.ts';
import type { AttemptError, FailurePolicy } from '../../message/index.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { queueOperation } from './queue-operation.ts';

interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface ListedChild {
  readonly index: number;
  readonly id: string;
  /** `completed`, `failed`, or the state of an unfinished message. */
  readonly state: string;
  readonly cause: string;
  readonly attempts: number;
  readonly errors: readonly AttemptError[];
  /** In base64. */
  readonly result: string | null;
}

export interface TreeNode {
  readonly parent: string | null;
  /** Null unless the job has waited. */
  readonly wait: {
    readonly stage: string;
    readonly onFailure: FailurePolicy;
    /** Null once the wait is over. */
    readonly deadline: number | null;
    readonly queues: readonly string[];
    /** Null if a leader of the children has not responded. */
    readonly children: Readonly<Record<'total' | 'unfinished' | 'completed' | 'failed', number>> | null;
  } | null;
}

/** One page, from the child with the index `from`. `token` names the wait; the default is the job's current one. */
export function readChildren(
  kafka: KafkaClient,
  { topic, partition, offset }: Place,
  page: { readonly token?: number; readonly from: number; readonly withResults: boolean },
): Promise<{ readonly children: readonly ListedChild[]; readonly total: number }> {
  return queueOperation(kafka, 'children', { topic }, { partition, offset, ...page });
}

/** One node for each offset. */
export async function readTreeNodes(
  kafka: KafkaClient,
  { topic, partition }: Omit<Place, 'offset'>,
  offsets: readonly number[],
): Promise<readonly TreeNode[]> {
  const pages: Promise<readonly TreeNode[]>[] = [];
  for (let at = 0; at < offsets.length; at += WAIT_LIMITS.relatives)
    pages.push(
      queueOperation(kafka, 'tree', { topic }, { partition, offsets: offsets.slice(at, at + WAIT_LIMITS.relatives) }),
    );
  return (await Promise.all(pages)).flat();
}

export async function readTreeNode(kafka: KafkaClient, place: Place): Promise<TreeNode> {
  return (await readTreeNodes(kafka, place, [place.offset]))[0] as TreeNode;
}
