/** Finds what ACLs hide from a listing of topics, so that no command reports success from a part of the cluster. */
import { ClientError } from '../../client/index.ts';
import type { UnlistedPartition } from '../../operations/index.ts';
import { attempt } from '../attempt.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted } from '../output.ts';
import { readPlacement } from './layout.ts';
import type { Placement } from './layout.ts';

const GRANT = 'use a user with describe and describe-configs on every topic, including the internal ones';
/** Nodes apply metadata at different times, so two counts must differ this often in a row. */
const COUNT_ROUNDS = 10;
const COUNT_PAUSE_MS = 300;

/** A listing also omits a topic that was just created or deleted. Asking by name tells them apart. */
export async function forbiddenTopic(
  { access }: CliContext,
  unlisted: readonly UnlistedPartition[],
): Promise<string | null> {
  for (const topic of new Set(unlisted.map((each) => each.topic))) {
    try {
      await access.kafka.refresh([topic]);
    } catch (error) {
      if (error instanceof ClientError && error.code === 'TOPIC_AUTHORIZATION_FAILED') return topic;
      throw error;
    }
  }
  return null;
}

/** @param failure what cannot be done without these partitions */
export async function refuseHidden(
  context: CliContext,
  failure: string,
  unlisted: readonly UnlistedPartition[],
): Promise<void> {
  const topic = await forbiddenTopic(context, unlisted);
  if (topic === null) return;
  const hidden = counted(unlisted.length, 'partition');
  throw new CliError(EXIT.denied, `${failure}: ACLs hide ${hidden} from this user, such as those of ${topic}`, GRANT);
}

/**
 * Compares with the counts in the status, which include the replicas that no log directory reports: those of a node that is down,
 * and failed ones.
 */
export async function refuseUncounted(
  context: CliContext,
  failure: string,
  nodes: readonly number[],
  first: Placement,
): Promise<void> {
  for (let [round, { partitions }] = [1, first]; ; round += 1) {
    const status = await attempt(context, context.access.status());
    if (status instanceof CliError)
      return context.note(`warning: cannot check for replicas that ACLs hide from this user: ${status.message}`);
    const hosts = [...partitions.values()].flatMap((each) => each.hosts);
    const assigned = status.brokers.reduce((sum, { node, replicas }) => sum + (nodes.includes(node) ? replicas : 0), 0);
    const hidden = assigned - hosts.filter((node) => nodes.includes(node)).length;
    if (hidden <= 0) return;
    if (round === COUNT_ROUNDS)
      throw new CliError(EXIT.denied, `${failure}: ACLs hide ${counted(hidden, 'replica')} from this user`, GRANT);
    await context.access.kafka.sleep(COUNT_PAUSE_MS);
    ({ partitions } = await readPlacement(context.access));
  }
}
