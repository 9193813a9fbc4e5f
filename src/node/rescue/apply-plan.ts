/** Applies a plan to one directory. Every step can be repeated after a crash. Rejects with `Refusal`, or the disk's error. */
import { assert, directoryId, METADATA_GROUP, offset, term } from '../../../raft/index.ts';
import type { Voter } from '../../../raft/index.ts';
import { DamagedDirectory, DirectoryReplacement, PLAIN_LOG } from '../../../storage/index.ts';
import type { ReplicaLog, Store } from '../../../storage/index.ts';
import { METADATA_DIRECTORY } from '../../cluster/metadata-log/index.ts';
import { TERM_JUMP } from '../../cluster/metadata/index.ts';
import { forceVoters, logDirectory, partitionGroup } from '../../partition/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { recoverLog } from '../../replication/replica/index.ts';
import { METADATA_LOG } from '../node-groups.ts';
import { copyLog, logNames, persist, usable } from '../salvage/copy-logs.ts';
import type { SalvagedLog } from '../salvage/copy-logs.ts';
import { foundQuorum } from '../salvage/salvage-machine.ts';
import type { SalvagedMetadata } from '../salvage/salvaged-metadata.ts';
import { openDataDirectory } from '../start-node.ts';
import { clearAbandoned, encodeInterrupted } from './directories.ts';
import type { SurvivorDirectory } from './directories.ts';
import { historyOf } from './history.ts';
import { setRescueNote } from './note.ts';
import type { PlannedPartition, RescuePlan } from './plan.ts';
import { readTerms } from './read-terms.ts';
import { Refusal } from './refusal.ts';

/** The directory of the new voter may not exist yet. No peer has this one. */
const ANOTHER_DIRECTORY = directoryId('rescued');

export async function applyInPlace(plan: RescuePlan, survivor: SurvivorDirectory): Promise<void> {
  const { ports, config } = survivor;
  const force = forcing(plan, ports);
  await clearAbandoned(survivor);
  await withStore(survivor, config.dataDirectory, async (store) => {
    await setRescueNote(store, { plan, isUnfinished: true });
    if (store.identity.isReplaced === true) await store.setReplaced(false);
    await preparePartitions(plan, store, ports);
    const { node, isForced, newTerm } = plan.metadata;
    if (isForced) {
      const log = usable(await store.openLog(METADATA_GROUP, METADATA_DIRECTORY, METADATA_LOG));
      await recoverLog(log, store.metadataSnapshots.newest());
      // The others give up their votes, or a lost node that returns could elect one of them.
      if (node === config.node) await force(log, newTerm, selfOf(store));
      else await force(log, newTerm - 1, { node, directory: ANOTHER_DIRECTORY });
    }
    await setRescueNote(store, { plan });
  });
}

/** `metadata` is given for the node that becomes the only voter. `metadataDirectory` has the survivor's own. */
export async function applyBySalvage(
  plan: RescuePlan,
  survivor: SurvivorDirectory,
  metadata: SalvagedMetadata | null,
  metadataDirectory: string,
): Promise<void> {
  const { ports, config } = survivor;
  const replacement = new DirectoryReplacement(ports.disk, config.dataDirectory);
  await clearAbandoned(survivor);
  const source = await DamagedDirectory.open(ports.disk, config.dataDirectory);
  const relative = (path: string): string => path.slice(config.dataDirectory.length);
  const original = `${metadataDirectory}/`.startsWith(`${config.dataDirectory}/`)
    ? `.${relative(replacement.originalPath(plan.id))}${relative(metadataDirectory)}`
    : metadataDirectory;
  await withStore(survivor, replacement.building, async (store) => {
    // Hole marks need format 5.
    await store.setFeatureLevel(Math.max(FeatureLevel.V5, plan.featureLevel));
    const logs: SalvagedLog[] = [];
    for (const name of await logNames(source)) logs.push(await copyLog(source, store, name));
    await preparePartitions(plan, store, ports);
    if (metadata !== null) {
      for (const { replicas, term: lastTerm, ...name } of plan.recreated)
        metadata.addPartition(name, replicas, lastTerm);
      metadata.complete(config.node, logs, []);
      await foundQuorum(store, { ...metadata.image, featureLevel: plan.featureLevel }, ports, plan.metadata.newTerm);
    } else if (plan.clusterId !== null) await store.setClusterId(plan.clusterId);
    await setRescueNote(store, { plan, original });
  });
  await replacement.commit(encodeInterrupted(config.node, plan));
  await replacement.finish(plan.id);
}

async function withStore(
  { ports, config }: SurvivorDirectory,
  dataDirectory: string,
  work: (store: Store) => Promise<void>,
): Promise<void> {
  const random = ports.random.fork(`rescue ${config.node}`);
  const store = await openDataDirectory({ ...config, dataDirectory }, { ...ports, random }, () => true);
  if ('kind' in store) throw new Refusal(store.message, store.next, store.exitCode);
  store.onHeldUp((_group, reason) => ports.host.exit(74, reason));
  store.onLogFailure((_group, { reason }) => ports.host.exit(74, reason));
  try {
    await work(store);
  } finally {
    await store.close();
  }
}

/** Prepares the logs of which this node has the best copy, and undoes an earlier attempt's forced quorum in the others. */
async function preparePartitions(plan: RescuePlan, store: Store, ports: Ports): Promise<void> {
  const force = forcing(plan, ports);
  const flushes = new Map(store.groups.map(({ group, flush }) => [group, flush]));
  const open = async ({ topic: name, topicId: id, partition }: PlannedPartition): Promise<ReplicaLog> => {
    const group = partitionGroup(id, partition);
    const settings = { ...PLAIN_LOG, flush: flushes.get(group) ?? 'always' };
    return usable(await store.openLog(group, logDirectory({ name, id }, partition), settings));
  };
  for (const planned of plan.partitions) {
    const { topicId, partition, best, logStart, isForced } = planned;
    const truncated = planned.truncated.find(({ node }) => node === store.identity.node);
    if (truncated?.logEnd === 0) await persist(await open(planned), { reset: { end: offset(0), term: term(0) } });
    else if (truncated !== undefined) await persist(await open(planned), { truncateTo: offset(truncated.logEnd) });
    else if (best === store.identity.node && (isForced || logStart > 0)) {
      const log = await open(planned);
      if (log.logStart < logStart && logStart <= log.logEnd) await persist(log, { logStart: offset(logStart) });
      if (isForced) await force(log, planned.term + TERM_JUMP + 1, selfOf(store));
    } else if (best !== null && isForced && flushes.has(partitionGroup(topicId, partition))) {
      const log = await open(planned);
      if (historyOf(await readTerms(log), log.logEnd).isForced)
        await force(log, planned.term + TERM_JUMP, { node: best, directory: ANOTHER_DIRECTORY });
    }
  }
}

function selfOf({ identity: { node, directory } }: Store): Voter {
  return { node, directory };
}

function forcing(
  { featureLevel }: RescuePlan,
  { clock }: Ports,
): (log: ReplicaLog, inTerm: number, voter: Voter) => Promise<void> {
  return async (log, inTerm, voter) => {
    // An interrupted run of this plan may have written it.
    const lastTerm = log.recovered.terms.at(-1)?.term ?? 0;
    assert(lastTerm <= inTerm, `a quorum is forced in term ${inTerm}, but its log has term ${lastTerm}`);
    if (lastTerm < inTerm) await forceVoters(log, { term: term(inTerm), voter, featureLevel }, clock.wallNow());
  };
}
