/** Scrubs the objects of each partition that this node leads: daily, and hourly while some are damaged. */
import type { Random } from '../../../../raft/index.ts';
import type { PartitionTier } from '../../../cluster/metadata/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { counter } from '../../../platform/metrics/index.ts';
import type { MetricSample } from '../../../platform/metrics/index.ts';
import { describeStoreError, isStoreError, longNow } from '../../../platform/ports/index.ts';
import { partitionPrefix } from '../../format/index.ts';
import type { TierContext, TierPart } from '../context.ts';
import { isNeeded } from '../gaps.ts';
import type { LedPartitions } from '../led-partitions.ts';
import { Rounds, tierPeriods } from '../rounds.ts';
import type { TierPeriods } from '../rounds.ts';
import { NO_FINDINGS, PartitionScrub } from './partition-scrub.ts';
import type { Findings, Healer } from './partition-scrub.ts';

/** A round reads a sample of about so many partitions at most. */
const SAMPLES = 32;
const FAILED = 'scrub-failed';

interface Scrubbed extends Findings {
  readonly tier: PartitionTier;
  readonly at: number;
}

interface Led {
  readonly partition: Partition;
  readonly tier: PartitionTier;
}

const keyOf = (tier: PartitionTier): string => `scrub ${partitionPrefix(tier)}`;

export class Scrub implements TierPart {
  readonly #context: TierContext;
  readonly #uploads: Pick<LedPartitions, 'find'>;
  readonly #periods: TierPeriods;
  readonly #random: Random;
  readonly #rounds: Rounds;
  /** By the key of its problem. */
  readonly #scrubbed = new Map<string, Scrubbed>();
  readonly #damaged = new Set<string>();
  #completed = 0;
  #healed = 0;

  constructor(context: TierContext, uploads: Pick<LedPartitions, 'find'>) {
    const { config, ports } = context.host.options;
    this.#context = context;
    this.#uploads = uploads;
    this.#periods = tierPeriods(config);
    this.#random = ports.random.fork('tier scrub');
    this.#rounds = new Rounds(ports.clock, (isActive) => this.#round(isActive));
  }

  reconcile(): void {
    const image = this.#context.host.image();
    if (image.tiers.partitions.size > 0) this.#rounds.start(this.#periods.pollMs);
    for (const key of this.#damaged) {
      const scrubbed = this.#scrubbed.get(key);
      if (scrubbed?.damage.some((span) => isNeeded(image, scrubbed.tier, span)) !== true) this.#forget(key);
    }
  }

  metrics(): readonly MetricSample[] {
    return [
      counter('tier_scrubs_total', 'Scrubs of the objects of one partition.', this.#completed),
      counter('tier_healed_objects_total', 'Missing or damaged objects that the scrub replaced.', this.#healed),
    ];
  }

  close(): void {
    this.#rounds.pause();
  }

  async #round(isActive: () => boolean): Promise<number> {
    const led = this.#led();
    for (const key of this.#scrubbed.keys()) if (!led.has(key)) this.#forget(key);
    const due = [...led].filter(([key]) => this.#isDue(key));
    // From a random start, so that a partition whose requests always fail does not keep the others from their turn.
    const first = due.length === 0 ? 0 : this.#random.below(due.length);
    try {
      for (const [key, each] of [...due.slice(first), ...due.slice(0, first)])
        if (isActive()) await this.#scrub(key, each, this.#random.below(due.length) < SAMPLES);
      this.#context.problems.clear(FAILED);
    } catch (error) {
      if (!isStoreError(error)) throw error;
      // The marker's check reports a store that is down.
      if (error.kind !== 'unreachable' && isActive())
        this.#context.problems.report(FAILED, {
          kind: 'check-failed',
          message: `the scrub of the store has stopped: ${describeStoreError(error)}`,
          next: 'let every node list, read and write objects in the store',
        });
    }
    return this.#periods.pollMs;
  }

  #led(): ReadonlyMap<string, Led> {
    const { host } = this.#context;
    const led = new Map<string, Led>();
    for (const tier of host.image().tiers.partitions.values()) {
      const partition = host.hosting.partition(tier.topicId, tier.partition);
      if (partition?.leading != null && tier.ranges.length > 0 && !tier.needsListing)
        led.set(keyOf(tier), { partition, tier });
    }
    return led;
  }

  #isDue(key: string): boolean {
    const at = this.#scrubbed.get(key)?.at ?? -Infinity;
    return this.#damaged.has(key) || longNow(this.#context.host.options.ports.clock) - at >= this.#periods.scrubMs;
  }

  async #scrub(key: string, { partition, tier }: Led, isSampled: boolean): Promise<void> {
    const context = this.#context;
    const at = longNow(context.host.options.ports.clock);
    const healer: Healer = {
      rewrite: (range, reason) => this.#uploads.find(partition)?.rewrite(range, reason),
      onRepair: () => this.#uploads.find(partition)?.onRepair(),
      onHealed: () => void (this.#healed += 1),
    };
    const scrub = new PartitionScrub(context, partition, tier, this.#scrubbed.get(key) ?? NO_FINDINGS, healer);
    const findings = await scrub.run(isSampled ? this.#random : null);
    this.#completed += 1;
    this.#scrubbed.set(key, { ...findings, tier, at });
    this.#report(key, partition, findings);
  }

  #report(key: string, { id: { topic, index } }: Partition, { damage: [first, ...others] }: Findings): void {
    if (first === undefined) return this.#resolve(key);
    this.#damaged.add(key);
    const more = others.length === 0 ? '' : ` (and at least ${others.length} more)`;
    this.#context.problems.report(key, {
      kind: 'damaged-object',
      topic,
      partition: index,
      message: `the store lacks offsets ${first.base} to ${first.end - 1} of ${topic}-${index}, because ${first.object.reason}${more}`,
      next: `restore the object in the store, or see \`flotilla partition recover ${topic} ${index}\``,
    });
  }

  #resolve(key: string): void {
    this.#damaged.delete(key);
    this.#context.problems.clear(key);
  }

  #forget(key: string): void {
    this.#scrubbed.delete(key);
    this.#resolve(key);
  }
}
