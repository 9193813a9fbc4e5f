/** `flotilla cluster voters add|remove`, `flotilla cluster elect` and `flotilla node replace|unregister`. */
import { ClientError, refuseUnlessOk } from '../../client/index.ts';
import { IF_MAJORITY_IS_LOST } from '../../cluster/metadata/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import type { ClusterStatusView } from '../../protocols/http/index.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT, reasonOf } from '../exit-code.ts';
import { counted, facts, listing } from '../output.ts';

const POLL_MS = 250;

export function hasWorkers({ brokers }: ClusterStatusView): boolean {
  return brokers.some(({ node, machine }) => machine !== node);
}

export function toleranceFacts(status: ClusterStatusView): readonly (readonly [string, string])[] {
  const { toleratedFailures, limitedBy } = status.membership;
  const limit = limitedBy === null ? '' : ` (limited by ${limitedBy.topic}-${limitedBy.partition})`;
  return [
    ['survives', `${counted(toleratedFailures, `more ${hasWorkers(status) ? 'machine' : 'node'} failure`)}${limit}`],
  ];
}

export async function changeVoter(context: CliContext, change: 'add' | 'remove', node: number): Promise<void> {
  const { access } = context;
  await (change === 'add' ? access.admin.addVoter(node) : access.admin.removeVoter(node));
  const { brokers } = await access.status();
  const voters = brokers.filter(({ roles }) => roles.includes('voter')).map((broker) => broker.node);
  await show(context, { value: { node, change, voters }, table: () => facts([['voters', voters]]) });
  if (voters.length % 2 === 0)
    context.note(`${voters.length} voters survive no more failures than ${voters.length - 1}; add or remove another`);
}

/** The controller counts a node that has just stopped as alive until its session ends. */
export async function unregisterFenced({ access, timeoutMs }: CliContext, node: number): Promise<void> {
  for (let waited = 0; ; waited += POLL_MS) {
    try {
      return await access.admin.unregisterBroker(node);
    } catch (error) {
      const isAlive = reasonOf(error) === 'broker-alive';
      if (!isAlive || waited >= timeoutMs) throw error;
    }
    await access.kafka.sleep(POLL_MS);
  }
}

/** The workers of a machine have the same settings, so only the removal of its last one changes the retention. */
export function warnOfRemoval(context: CliContext, status: ClusterStatusView, nodes: readonly number[]): void {
  const removed = status.brokers.find(({ node }) => nodes.includes(node));
  if (removed === undefined) return;
  const workers = status.brokers.filter(({ machine }) => machine === removed.machine);
  if (!workers.every(({ node }) => nodes.includes(node))) return;
  const member = status.membership.nodes.find(({ node }) => node === removed.node);
  for (const line of member?.removalWarnings ?? []) context.note(`warning: ${line}`);
}

export async function unregisterNode(context: CliContext, node: number): Promise<void> {
  const { access } = context;
  const status = await access.status();
  warnOfRemoval(context, status, [node]);
  const { replicas = 0, fenced = false } = status.brokers.find((broker) => broker.node === node) ?? {};
  await (fenced ? unregisterFenced(context, node) : access.admin.unregisterBroker(node));
  await context.afterUnregister?.();
  await show(context, { value: { node, replicas }, table: () => `unregistered node ${node}` });
  if (replicas > 0) context.note(`${counted(replicas, 'replica')} still assigned to node ${node}`);
}

/** Holds an election in every partition that needs one. Exits with 10 if some have no candidate. */
export async function electAll(context: CliContext, { unclean }: { readonly unclean?: boolean }): Promise<number> {
  const request = { electionType: unclean === true ? 1 : 0, topicPartitions: null, timeoutMs: context.timeoutMs };
  const { errorCode, replicaElectionResults } = await context.access.kafka.any(API_TABLE.electLeaders.schema, request);
  refuseUnlessOk(errorCode, 'elect leaders');
  const items = replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map((each) => ({
      topic,
      partition: each.partitionId,
      error: each.errorCode === 0 ? null : (each.errorMessage ?? `error ${each.errorCode}`),
    })),
  );
  const rows = items.map(({ topic, partition, error }) => [`${topic}-${partition}`, error ?? 'elected']);
  await show(
    context,
    listing(items, 'no partition needs an election', ['partition', 'result'], rows, { wrap: ['result'] }),
  );
  return items.some(({ error }) => error !== null) ? EXIT.unhealthy : EXIT.ok;
}

export interface ReplaceOptions {
  readonly dryRun?: boolean;
  /** Seconds. */
  readonly wait?: number;
}

/** Checks that the node's data can be discarded, then follows its replacement. It changes nothing itself. */
export async function replaceNode(
  context: CliContext,
  node: number,
  { dryRun, wait = Infinity }: ReplaceOptions,
): Promise<void> {
  const directory = requireReplaceable(await context.access.status(), node);
  if (dryRun === true)
    return show(context, { value: { node, replaced: false }, table: () => `node ${node} can be replaced` });
  context.note(`node ${node} can be replaced: stop it, then start a node with node.id=${node} and an empty data.dir`);
  const deadline = context.now() + wait * 1000;
  let shown = '';
  for (;;) {
    const step = await context.access.status().then((status) => remainingStep(status, node, directory), unreachable);
    if (step === null) break;
    if (step !== shown) context.note(step);
    shown = step;
    if (context.now() >= deadline)
      throw new CliError(
        EXIT.temporary,
        `node ${node} is not replaced after ${wait} s: ${step}`,
        'see `flotilla cluster status`',
      );
    await context.access.kafka.sleep(POLL_MS);
  }
  return show(context, { value: { node, replaced: true }, table: () => `node ${node} is replaced and in sync` });
}

/** Returns the id of the node's current data directory. */
function requireReplaceable({ membership, controller }: ClusterStatusView, node: number): string {
  const member = membership.nodes.find((each) => each.node === node);
  if (member === undefined)
    throw new CliError(EXIT.data, `node ${node} is not registered`, 'see `flotilla cluster status`');
  const reason = controller === null ? 'there is no controller' : member.irreplaceable;
  if (reason === null) return member.directory;
  throw new CliError(
    EXIT.data,
    `node ${node} cannot be replaced: ${reason}`,
    controller === null
      ? `start the missing voters; ${IF_MAJORITY_IS_LOST}`
      : 'bring the other nodes back in sync, or add voters and replicas first; ' +
          'if its disk is lost already, start an empty node with its id, then run `flotilla cluster elect --unclean`',
  );
}

function remainingStep({ membership, brokers }: ClusterStatusView, node: number, oldDirectory: string): string | null {
  const member = membership.nodes.find((each) => each.node === node);
  if (member === undefined || member.directory === oldDirectory) {
    const reason = member?.irreplaceable ?? null;
    return reason === null ? 'waiting for the new node to register' : `keep the old data for now: ${reason}`;
  }
  // The data directory of a machine's first worker holds those of the others.
  const workers = brokers.filter((each) => each.node === node || each.machine === node);
  const isWorker = (id: number): boolean => workers.some((each) => each.node === id);
  const behind = membership.nodes.reduce((sum, each) => sum + (isWorker(each.node) ? each.replicasBehind : 0), 0);
  if (behind > 0) return `${counted(behind, 'replica')} catching up`;
  if (membership.pendingVoters.some(isWorker)) return 'waiting for its vote';
  return workers.some(({ fenced }) => fenced) ? 'waiting for it to serve' : null;
}

/** The node that answered so far may be the one that is being replaced. */
function unreachable(error: unknown): string {
  if (error instanceof CliError || error instanceof ClientError) return `retrying: ${error.message}`;
  throw error;
}
