/**
 * Applies the backups' holds on this node: which partitions must keep their records, and when a hold ends without its client.
 *
 * A hold covers every partition until its client lists those that it still needs. The list is not replicated: a node that
 * lacks it holds more, never less.
 */
import { millis } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { BackupChange, CommandPort } from '../../cluster/controller/index.ts';
import type { BackupHold, MetadataImage } from '../../cluster/metadata/index.ts';
import { Periodic } from '../../platform/ports/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { PartitionId } from '../partition.ts';

const CHECK_MS = millis(500);
const COMMAND_TIMEOUT = millis(2000);

export interface NeededTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

export interface HoldsOptions {
  readonly self: NodeId;
  readonly ports: Pick<Ports, 'clock' | 'log'>;
  readonly commands: CommandPort;
  readonly allowanceMs: number;
  readonly isLowOnSpace: () => boolean;
  /** Some partitions may no longer be held. */
  readonly onReleased: () => void;
}

interface AppliedHold {
  hold: BackupHold;
  /** On this node's monotonic clock, so that no clock needs to agree with another. */
  renewedAt: number;
  /** By topic id. Null: all. */
  needed: ReadonlyMap<string, ReadonlySet<number>> | null;
  isSubmitting: boolean;
}

export class Holds {
  readonly #options: HoldsOptions;
  #applied: readonly AppliedHold[] = [];
  readonly #checks: Periodic;

  constructor(options: HoldsOptions) {
    this.#options = options;
    this.#checks = new Periodic(options.ports.clock, CHECK_MS, () => this.#check());
  }

  covers({ topicId, index }: PartitionId): boolean {
    for (const { hold, needed } of this.#applied)
      if (hold.liftedBecause === null && (needed === null || needed.get(topicId)?.has(index) === true)) return true;
    return false;
  }

  onImage({ backups: { holds } }: MetadataImage): void {
    const before = this.#applied;
    if (this.#checks.isStopped || (holds.length === 0 && before.length === 0)) return;
    const { clock } = this.#options.ports;
    const isReleased = before.some(
      ({ hold }) => holds.find(({ id }) => id === hold.id)?.liftedBecause !== hold.liftedBecause,
    );
    this.#applied = holds.map((hold) => {
      const known = before.find((each) => each.hold.id === hold.id);
      if (known === undefined) return { hold, renewedAt: clock.now(), needed: null, isSubmitting: false };
      if (known.hold.renewals !== hold.renewals) known.renewedAt = clock.now();
      known.hold = hold;
      return known;
    });
    this.#checks.start();
    if (isReleased) this.#options.onReleased();
  }

  /** The backup needs only these partitions from now on. */
  narrow(id: string, topics: readonly NeededTopic[]): void {
    const applied = this.#applied.find(({ hold }) => hold.id === id);
    if (applied === undefined) return;
    applied.needed = new Map(topics.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
    this.#options.onReleased();
  }

  stop(): void {
    this.#checks.stop();
  }

  #check(): void {
    const { self, ports, isLowOnSpace } = this.#options;
    if (this.#applied.length === 0) this.#checks.pause();
    for (const applied of this.#applied) {
      const { holdMs, renewals, liftedBecause } = applied.hold;
      if (ports.clock.now() - applied.renewedAt >= holdMs) void this.#submit(applied, { kind: 'expire', renewals });
      else if (liftedBecause === null && isLowOnSpace())
        void this.#submit(applied, { kind: 'lift', reason: `node ${self} ran low on disk space` });
    }
  }

  /** The next check tries again if the controller did not apply it. */
  async #submit(applied: AppliedHold, change: BackupChange): Promise<void> {
    if (applied.isSubmitting) return;
    const { commands, ports } = this.#options;
    const { id } = applied.hold;
    applied.isSubmitting = true;
    const outcome = await commands.submit(
      { kind: 'change-backup', id, change },
      millis(COMMAND_TIMEOUT + this.#options.allowanceMs),
    );
    applied.isSubmitting = false;
    if (outcome.kind !== 'answer') return;
    if (change.kind === 'lift') ports.log.log('warn', 'backup hold lifted: the disk is low on space', { backup: id });
    else ports.log.log('warn', 'backup hold was not renewed in time', { backup: id });
  }
}
