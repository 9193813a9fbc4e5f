/** Finds parents that wait for a child which cannot finish by itself: it is buried, or its dead letter cannot move. */
import { listJobs, parseMessageId, readTreeNode } from '../client/index.ts';
import type { KafkaClient } from '../client/index.ts';
import type { CheckContext } from './consumer-checks.ts';
import { unchecked } from './finding.ts';
import type { Finding } from './finding.ts';

const QUEUES_MAX = 10;
/** Of each queue. */
const EXAMINED_MAX = 100;

export interface StuckMessages {
  readonly topic: string;
  readonly state: 'buried' | 'forwarding';
}

async function firstStuckChild(kafka: KafkaClient, { topic, state }: StuckMessages): Promise<readonly Finding[]> {
  const { jobs } = await listJobs(kafka, { topic }, { state, max: EXAMINED_MAX });
  for (const { id } of jobs) {
    const place = parseMessageId(id);
    const parent = place && (await readTreeNode(kafka, place)).parent;
    if (parent === null) continue;
    const [problem, fix] =
      state === 'buried'
        ? ['which is buried', `run \`flotilla queue retry ${topic} --id ${id}\`, or cancel it`]
        : ['whose dead letter cannot move', 'check that the dead-letter queue has a leader, enough replicas and room'];
    const message = `job ${parent} waits for its child ${id}, ${problem}`;
    return [{ check: 'backlogs', severity: 'warning', node: null, message, fix }];
  }
  return [];
}

export async function checkChildren(
  context: CheckContext,
  stuck: readonly StuckMessages[],
): Promise<readonly Finding[]> {
  const findings = stuck.slice(0, QUEUES_MAX).map(async (each) => {
    const found = await context.attempt(firstStuckChild(context.access.kafka, each));
    return found instanceof Error ? [unchecked('backlogs', `the child jobs in ${each.topic}`, found.message)] : found;
  });
  return (await Promise.all(findings)).flat();
}
