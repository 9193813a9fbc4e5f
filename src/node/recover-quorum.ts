/**
 * Rebuilds quorums from a surviving minority, on the data directory of a stopped node.
 *
 * Each quorum log that has lost its majority gets a voters entry that names only survivors. The entry's term is the log's
 * last term plus a constant. That keeps the order of the survivors' logs, so an ordinary election picks among them, and it
 * puts the new history above every term that clients have seen.
 * No second entry follows it, because the survivors' logs may end at different offsets.
 *
 * All surviving workers of a machine become voters of the metadata, because any of them may have the longest log. The elected
 * leader then removes those that the metadata does not assign.
 */
import { includesVoter, millis, term } from '../../raft/index.ts';
import type { NodeId, Term, Voter } from '../../raft/index.ts';
import { lastingFailure, PLAIN_LOG } from '../../storage/index.ts';
import type { ReplicaLog, Store } from '../../storage/index.ts';
import { replayMetadata } from '../cluster/metadata-log/index.ts';
import { majorityOf, partitionVoters, targetVoters, TERM_JUMP } from '../cluster/metadata/index.ts';
import type { MetadataImage, Partition } from '../cluster/metadata/index.ts';
import type { NodeConfig } from '../config/index.ts';
import { forceVoters, partitionGroup } from '../partition/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import type { Endpoint, Ports } from '../platform/ports/index.ts';
import { METADATA_LOG } from './node-groups.ts';
import { openDataDirectory } from './start-node.ts';
import type { StartRefused } from './start-node.ts';

const PROBE_TIMEOUT = millis(2000);

export interface RecoveryRequest {
  /** Every node that still has its data, including this one. */
  readonly survivors: readonly NodeId[];
  /** False: only report. */
  readonly apply: boolean;
}

export interface RecoveryReport {
  readonly applied: boolean;
  readonly lostNodes: readonly NodeId[];
  /** Quorum logs on this node without a surviving majority. Records from `logEnd` on may be lost. */
  readonly quorums: readonly { readonly log: string; readonly logEnd: number; readonly voters: readonly NodeId[] }[];
  /** Other partitions that may have lost records. */
  readonly atRisk: readonly { readonly topic: string; readonly partition: number; readonly risk: Risk }[];
}

type Risk = 'no-replica' | 'no-in-sync-replica' | 'unreadable-here';

interface Rewrite {
  readonly name: string;
  readonly log: ReplicaLog;
  readonly lastTerm: Term;
  readonly voters: readonly Voter[];
}

export async function recoverQuorum(
  config: NodeConfig,
  ports: Ports,
  request: RecoveryRequest,
): Promise<RecoveryReport | StartRefused> {
  const store = await openDataDirectory(config, ports);
  if ('kind' in store) return store;
  const result = await recoverStore(store, ports, request);
  await store.close();
  return result;
}

/** For all workers of a machine. None is changed unless all can be. */
export async function recoverMachine(
  workers: readonly NodeConfig[],
  ports: Ports,
  request: RecoveryRequest,
): Promise<RecoveryReport | StartRefused> {
  if (request.apply && workers.length > 1) {
    const trial = await recoverMachine(workers, ports, { ...request, apply: false });
    if ('kind' in trial) return trial;
  }
  const reports: RecoveryReport[] = [];
  for (const config of workers) {
    const report = await recoverQuorum(config, ports, request);
    if ('kind' in report) return report;
    reports.push(report);
  }
  const quorums = new Map<string, RecoveryReport['quorums'][number]>();
  for (const each of reports.flatMap((report) => report.quorums))
    if (each.logEnd >= (quorums.get(each.log)?.logEnd ?? 0)) quorums.set(each.log, each);
  const atRisk = new Map(reports.flatMap((report) => report.atRisk).map((each) => [JSON.stringify(each), each]));
  const lostNodes = new Set(reports.flatMap((report) => report.lostNodes));
  return {
    applied: request.apply,
    lostNodes: [...lostNodes],
    quorums: [...quorums.values()],
    atRisk: [...atRisk.values()],
  };
}

async function recoverStore(
  store: Store,
  ports: Ports,
  request: RecoveryRequest,
): Promise<RecoveryReport | StartRefused> {
  const { log, image } = await replayMetadata(store, METADATA_LOG, (reason) =>
    ports.host.exit(65, `${reason}; start all surviving nodes to repair it, or see \`flotilla cluster rescue --help\``),
  );
  const refusal = invalidSurvivors(store, image, request.survivors) ?? (await runningLostNode(ports, image, request));
  if (refusal !== null) return refusal;
  const survivors = targetVoters(image, request.survivors, image.voters);
  const { rewrites, atRisk } = await planPartitions(store, image, survivors);
  if (!hasMajority(image.voters, survivors))
    rewrites.unshift({ name: 'metadata', log, lastTerm: image.term, voters: survivors });
  const quorums = rewrites.map((each) => ({
    log: each.name,
    logEnd: each.log.logEnd,
    voters: each.voters.map(({ node }) => node),
  }));
  if (request.apply) {
    store.onHeldUp((_group, reason) => ports.host.exit(74, reason));
    store.onLogFailure((_group, { reason }) => ports.host.exit(74, reason));
    if (store.identity.isReplaced === true) await store.setReplaced(false);
    await Promise.all(
      rewrites.map((each) =>
        forceVoters(each.log, term(each.lastTerm + TERM_JUMP), each.voters, ports.clock.wallNow()),
      ),
    );
  }
  const lostNodes = [...image.brokers.keys()].filter((node) => !request.survivors.includes(node));
  return { applied: request.apply, lostNodes: lostNodes.sort((left, right) => left - right), quorums, atRisk };
}

export function refused(message: string, next: string): StartRefused {
  return { kind: 'refused', exitCode: 65, message, next };
}

function invalidSurvivors(
  { identity }: Store,
  { brokers }: MetadataImage,
  survivors: readonly NodeId[],
): StartRefused | null {
  const { node, directory } = identity;
  if (brokers.get(node)?.directory !== directory)
    return refused(`node ${node} is not registered with this data directory`, 'use the directory of a surviving node');
  if (!survivors.includes(node)) return refused(`node ${node} is not among the survivors`, 'add it to --survivors');
  const unknown = survivors.find((each) => !brokers.has(each));
  if (unknown === undefined) return null;
  return refused(`node ${unknown} is not registered`, `the nodes are ${[...brokers.keys()].join(', ')}`);
}

/** A second quorum beside one that still runs would split the cluster. */
async function runningLostNode(
  ports: Ports,
  image: MetadataImage,
  { survivors }: RecoveryRequest,
): Promise<StartRefused | null> {
  const lost = [...image.brokers.values()].filter(({ node }) => !survivors.includes(node));
  const listening = await Promise.all(lost.map(({ peer }) => isListening(ports, peer)));
  const running = lost[listening.indexOf(true)];
  if (running === undefined) return null;
  return refused(
    `node ${running.node} accepts connections at ${formatAddress(running.peer)}`,
    'stop it, or add it to --survivors if it still has its data',
  );
}

export function isListening({ network, clock }: Ports, { host, port }: Endpoint): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (listening: boolean): void => {
      timer.cancel();
      resolve(listening);
    };
    const timer = clock.setTimer(PROBE_TIMEOUT, () => {
      dial.cancel();
      resolve(false);
    });
    const dial = network.connect(
      host,
      port,
      (connection) => {
        clock.defer(() => connection.destroy());
        settle(true);
        return { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };
      },
      () => settle(false),
    );
  });
}

function hasMajority(voters: readonly Voter[], survivors: readonly Voter[]): boolean {
  return voters.filter((voter) => includesVoter(survivors, voter)).length >= majorityOf(voters);
}

async function planPartitions(
  store: Store,
  image: MetadataImage,
  survivors: readonly Voter[],
): Promise<{ readonly rewrites: Rewrite[]; readonly atRisk: RecoveryReport['atRisk'] }> {
  const rewrites: Rewrite[] = [];
  const atRisk: RecoveryReport['atRisk'][number][] = [];
  for (const { name: topic, partitions } of image.topicsById.values()) {
    for (const partition of partitions) {
      const holders = survivors.filter(({ node }) => partition.replicas.includes(node));
      const plan = await planPartition(store, partition, holders);
      if (typeof plan === 'string') atRisk.push({ topic, partition: partition.index, risk: plan });
      else if (plan !== null) rewrites.push({ name: `${topic}-${partition.index}`, ...plan });
    }
  }
  return { rewrites, atRisk };
}

/** `holders` are the survivors among its replicas. Null: nothing needs to be done on this node. */
async function planPartition(
  store: Store,
  partition: Partition,
  holders: readonly Voter[],
): Promise<Omit<Rewrite, 'name'> | Risk | null> {
  const { topicId, index, replication, replicas, isr, elr } = partition;
  if (holders.length === 0) return 'no-replica';
  if (replication === 'isr')
    return holders.some(({ node }) => isr.includes(node) || elr.includes(node)) ? null : 'no-in-sync-replica';
  if (!replicas.includes(store.identity.node)) return null;
  const group = partitionGroup(topicId, index);
  const found = store.groups.find((each) => each.group === group);
  if (found === undefined) return 'unreadable-here';
  const log = await store.openLog(group, found.directory, { ...PLAIN_LOG, flush: found.flush });
  if (lastingFailure(log) !== null) return 'unreadable-here';
  const { terms, logStartTerm, voters: entries } = log.recovered;
  const current = entries.at(-1)?.voters ?? partitionVoters(partition);
  if (hasMajority(current, holders)) return null;
  const voting = holders.filter((holder) => includesVoter(current, holder));
  // A replica that was still catching up follows the surviving voters.
  if (voting.length > 0 && !includesVoter(voting, store.identity)) return null;
  return { log, lastTerm: terms.at(-1)?.term ?? logStartTerm, voters: voting.length > 0 ? voting : holders };
}
