/**
 * If metadata may have been lost, has the controller record the uploads that only the store still knows. Until then nothing is
 * uploaded, trimmed or deleted. A leader whose log starts above the tiered end keeps looking for them.
 */
import { assert, millis } from '../../../../raft/index.ts';
import { isRescuedTier, partitionTier } from '../../../cluster/metadata/index.ts';
import type { PartitionTier } from '../../../cluster/metadata/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { describeStoreError, isStoreError, Periodic, RetryDelay, sleep } from '../../../platform/ports/index.ts';
import type { TierProblem } from '../../status.ts';
import type { TierContext, TierPart } from '../context.ts';
import { reasonOf } from '../leadership.ts';
import { ChainCheck } from './chain-check.ts';
import { candidateChains, NOTHING } from './choose-chain.ts';
import type { Adoption, Scope } from './choose-chain.ts';
import { ListedUploads } from './listed-uploads.ts';
import { hasMissingOffsets } from './may-upload.ts';
import { partitionObjects } from './own-history.ts';

export { ForkWatch } from './fork-watch.ts';
export { mayUpload } from './may-upload.ts';

const CHECK_MS = 500;
const COMMAND_MS = millis(10_000);
/** While offsets are missing, the pause between listings grows to this. */
const LISTING_PAUSE_MS_MAX = 600_000;

interface Task {
  readonly tier: PartitionTier;
  readonly leaderTerm: number;
}

/** What the attempts of one term share. */
interface Listing {
  readonly leaderTerm: number;
  readonly uploads: ListedUploads;
  readonly check: ChainCheck;
}

function storeFailure(error: unknown): string {
  if (isStoreError(error)) return describeStoreError(error);
  throw error;
}

export class TierAdoption implements TierPart {
  readonly #context: TierContext;
  readonly #checks: Periodic;
  readonly #running = new Set<Partition>();
  readonly #wakers = new Set<() => void>();

  constructor(context: TierContext) {
    this.#context = context;
    this.#checks = new Periodic(context.host.options.ports.clock, CHECK_MS, () => this.#check());
  }

  reconcile(): void {
    if (this.#context.host.image().tiers.partitions.size > 0) this.#checks.start();
    else this.#checks.pause();
  }

  close(): void {
    this.#checks.stop();
    for (const wake of this.#wakers) wake();
  }

  #check(): void {
    for (const partition of this.#context.host.hosting.all()) {
      const task = partition.tier === null || this.#running.has(partition) ? null : this.#taskOf(partition);
      if (task !== null) void this.#run(partition, task);
    }
  }

  #taskOf(partition: Partition): Task | null {
    const { host } = this.#context;
    const { topicId, index } = partition.id;
    const tier = partitionTier(host.image(), topicId, index);
    if (tier === null || !(tier.needsListing || (partition.leading !== null && hasMissingOffsets(partition))))
      return null;
    const record = host.image().topicsById.get(topicId)?.partitions[index];
    const isRunning =
      !this.#checks.isStopped && host.hosting.partition(topicId, index) === partition && partition.failed === null;
    return isRunning && record?.leader === host.options.config.node ? { tier, leaderTerm: record.leaderTerm } : null;
  }

  async #run(partition: Partition, first: Task): Promise<void> {
    const { host, problems } = this.#context;
    const { clock } = host.options.ports;
    let listing = this.#listingFor(partition, first);
    const key = `leader/${first.tier.tierId}/${first.tier.partition}`;
    const delay = new RetryDelay(CHECK_MS, LISTING_PAUSE_MS_MAX);
    let listAt = 0;
    this.#running.add(partition);
    for (let task: Task | null = first; task?.tier.tierId === first.tier.tierId; task = this.#taskOf(partition)) {
      if (task.tier.needsListing || clock.now() >= listAt) {
        if (listing.leaderTerm !== task.leaderTerm) listing = this.#listingFor(partition, task);
        const obstacle = await this.#adopt(partition, task, listing);
        if (!task.tier.needsListing) listAt = clock.now() + delay.nextMs();
        const problem = this.#problemOf(partition, obstacle);
        if (problem === null) problems.clear(key);
        else problems.report(key, { ...problem, topic: partition.id.topic, partition: partition.id.index });
      }
      if (!this.#checks.isStopped) await sleep(clock, CHECK_MS, this.#wakers);
    }
    problems.clear(key);
    this.#running.delete(partition);
  }

  #listingFor(partition: Partition, { tier, leaderTerm }: Task): Listing {
    const { clock, crypto } = this.#context.host.options.ports;
    const source = { store: this.#context.store.checks, crypto };
    const check = new ChainCheck(partitionObjects(source, tier), partition, clock);
    return { leaderTerm, uploads: new ListedUploads(source, tier, () => this.#context.host.image()), check };
  }

  #scopeOf({ localStart }: Partition, tier: PartitionTier): Scope {
    if (isRescuedTier(this.#context.host.image(), tier)) return 'rescue';
    return localStart > tier.tieredEnd ? 'trimmed' : 'own-log';
  }

  /** What it does not take is another history, which `ForkWatch` reports. */
  async #choose(partition: Partition, tier: PartitionTier, { uploads, check }: Listing): Promise<Adoption> {
    // If all records were deleted, only the store knows when the last range began. Nothing earlier can follow it.
    const listed = await uploads.above(tier.tieredEnd - (tier.ranges.length === 0 ? 1 : 0));
    const found = listed.filter(({ range }) => range.end > tier.tieredEnd);
    const lastBegan = Math.max(
      0,
      ...listed.flatMap(({ range }) => (range.end > tier.tieredEnd ? [] : range.startedAt)),
    );
    const scope = this.#scopeOf(partition, tier);
    for (const chain of candidateChains(found, tier, partition.replica.core, scope)) {
      if (chain.ranges.some(({ startedAt }) => startedAt < lastBegan)) continue;
      const isOwn = chain.logStart === tier.logStart && chain.ranges.every(({ end }) => end <= partition.logEnd);
      assert(scope !== 'own-log' || isOwn, 'without a rescue or a trim, the store adds no record and deletes none');
      if (await check.admits(chain, tier, scope)) return chain;
    }
    return NOTHING;
  }

  /** Resolves to what kept it from finishing, or null. */
  async #adopt(partition: Partition, { tier, leaderTerm }: Task, listing: Listing): Promise<string | null> {
    const { host } = this.#context;
    const adoption = await this.#choose(partition, tier, listing).catch(reasonOf);
    if (typeof adoption === 'string') return adoption;
    if (adoption.ranges.length === 0 && !tier.needsListing) return null;
    // A copy of the cluster with read-only credentials must still serve.
    const unwritten = await listing.uploads
      .writeMissingCopies(adoption.ranges)
      .catch((error: unknown) => (isStoreError(error, 'denied') ? undefined : storeFailure(error)));
    if (unwritten !== undefined) return unwritten;
    const { topicId, tierId } = tier;
    const command = { kind: 'adopt-tier-ranges', topicId, partition: tier.partition, tierId, leaderTerm } as const;
    const outcome = await host.client.ask({ ...command, ...adoption }, COMMAND_MS, 'repeatable');
    if (outcome.kind !== 'answer') return 'the controller did not respond';
    const { answer } = outcome;
    if (answer.kind === 'refused') return answer.refusal.message;
    const tieredEnd = adoption.ranges.at(-1)?.end ?? null;
    const fields = { topic: partition.id.topic, partition: tier.partition, from: tier.tieredEnd, tieredEnd };
    if (tieredEnd !== null) host.options.ports.log.log('warn', 'recorded uploads that the metadata lacked', fields);
    await host.untilApplied(({ end }) => end >= answer.value.end, COMMAND_MS);
    return null;
  }

  #problemOf(partition: Partition, obstacle: string | null): Pick<TierProblem, 'kind' | 'message' | 'next'> | null {
    const tier = this.#taskOf(partition)?.tier;
    if (tier === undefined || (tier.needsListing && obstacle === null)) return null;
    if (tier.needsListing && partition.leading !== null)
      return {
        kind: 'awaiting-listing',
        message: `metadata may have been lost, so uploads, trims and deletions wait until the store has been listed: ${obstacle}`,
        next: 'make the store reachable before the disks fill',
      };
    if (tier.needsListing)
      return {
        kind: 'awaiting-listing',
        message: `metadata may have been lost, so the partition serves only after the store has been listed: ${obstacle}`,
        next: 'make the store reachable; if it is gone for good, turn tiering off for the topic',
      };
    const { localStart } = partition;
    return {
      kind: 'missing-offsets',
      message: `offsets ${tier.tieredEnd} to ${localStart - 1} are not on disk or in the store: readers wait, and uploads have stopped`,
      next: `put their objects back. If they were deleted on purpose or are lost, delete the records before offset ${localStart}`,
    };
  }
}
