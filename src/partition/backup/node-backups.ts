/** The cluster's side of a backup, as one node serves it: begin, read, renew and end. See docs/internals/backup.md. */
import { millis } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { BackupChange, CommandPort, Refusal } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import type { Hosting } from '../hosting/hosting.ts';
import { CutParticipant } from './cut-participant.ts';
import type { ParticipantOptions } from './cut-participant.ts';
import { Holds } from './holds.ts';
import type { NeededTopic } from './holds.ts';
import { elsewhere, readCut, readerOf } from './read-cut.ts';
import type { CutRead, CutReadResult } from './read-cut.ts';
import { takeCut } from './take-cut.ts';
import type { ClusterCut, NoCut } from './take-cut.ts';

const COMMAND_TIMEOUT_MS = 3000;

const isNeededTopic = hasFields({ topicId: (id) => typeof id === 'string', partitions: Array.isArray });
const NARROW = defineMethod<{ readonly id: string; readonly needed: readonly NeededTopic[] }, null>('backup.narrow', {
  timeoutMs: 1000,
  isRequest: hasFields({ needed: (topics) => Array.isArray(topics) && topics.every(isNeededTopic) }),
});

export type BackupFailure = NoCut | { readonly kind: 'refused'; readonly refusal: Refusal };
type Changed = { readonly kind: 'applied'; readonly image: MetadataImage } | BackupFailure;

export interface NodeBackupsOptions extends Omit<ParticipantOptions, 'clock'> {
  readonly self: NodeId;
  readonly ports: Pick<Ports, 'clock' | 'log'>;
  readonly rpc: Pick<Rpc, 'serve' | 'call' | 'allowanceMs'>;
  readonly hosting: Pick<Hosting, 'all' | 'quorumPartitions' | 'use' | 'useAll'>;
  readonly commands: CommandPort;
  readonly isLowOnSpace: () => boolean;
}

export class NodeBackups {
  readonly holds: Holds;
  readonly #options: NodeBackupsOptions;
  readonly #participant: CutParticipant;
  #attempts = 0;

  constructor(options: NodeBackupsOptions) {
    this.#options = options;
    this.#participant = new CutParticipant({ ...options, clock: options.ports.clock });
    const onReleased = (): void => {
      for (const partition of options.hosting.all()) partition.onHoldReleased();
    };
    this.holds = new Holds({ ...options, onReleased, allowanceMs: options.rpc.allowanceMs });
    options.rpc.serve(NARROW, ({ id, needed }) => {
      this.holds.narrow(id, needed);
      return null;
    });
  }

  /** Places or renews the hold, and makes one attempt at a cut. */
  async begin(id: string, holdMs: number, skipUnavailable = false): Promise<ClusterCut | BackupFailure> {
    const { ports, rpc, incarnation } = this.#options;
    const held = await this.#change(id, { kind: 'hold', holdMs });
    if (held.kind !== 'applied') return held;
    const readImage = async (timeoutMs: number): Promise<MetadataImage | null> => {
      const read = await this.#change(id, { kind: 'read' }, timeoutMs);
      return read.kind === 'applied' ? read.image : null;
    };
    this.#attempts += 1;
    return takeCut({
      ports,
      rpc,
      held: held.image,
      token: `${incarnation} ${this.#attempts}`,
      readImage,
      skipUnavailable,
    });
  }

  /** Call it before `read` and outside its turn: `read` does not wait for the store. Null: it may read. */
  async untilDownloaded(request: CutRead): Promise<CutReadResult | null> {
    const { image, hosting } = this.#options;
    const refusal = await hosting.use(request.topicId, request.index)?.untilDownloaded(request.from, readerOf(request));
    return refusal === undefined || refusal === null ? null : elsewhere(request, image(), refusal.reason);
  }

  read(request: CutRead): Promise<CutReadResult> {
    const { image, hosting } = this.#options;
    return readCut(request, image, () => hosting.use(request.topicId, request.index));
  }

  /** Null: renewed. A node that misses `needed` holds more until the next renewal. */
  async renew(id: string, needed: readonly NeededTopic[]): Promise<BackupFailure | null> {
    const renewed = await this.#change(id, { kind: 'renew' });
    if (renewed.kind !== 'applied') return renewed;
    for (const node of renewed.image.brokers.keys()) void this.#options.rpc.call(node, NARROW, { id, needed });
    return null;
  }

  /** @param completed the time of the cut, if all of it was copied */
  async end(id: string, completed: number | null): Promise<BackupFailure | null> {
    // A time in the future would silence the alert on the age of backups.
    const time = completed === null ? null : Math.min(completed, Math.floor(this.#options.ports.clock.wallNow()));
    const ended = await this.#change(id, { kind: 'end', completed: time });
    return ended.kind === 'applied' ? null : ended;
  }

  onImage(image: MetadataImage): void {
    this.holds.onImage(image);
  }

  stop(): void {
    this.holds.stop();
    this.#participant.stop();
  }

  async #change(
    id: string,
    change: BackupChange,
    timeoutMs = COMMAND_TIMEOUT_MS + this.#options.rpc.allowanceMs,
  ): Promise<Changed> {
    const { self, commands, untilApplied, image } = this.#options;
    const outcome = await commands.submit({ kind: 'change-backup', id, change }, millis(timeoutMs));
    if (outcome.kind !== 'answer') return { kind: 'unavailable', reason: 'no controller is reachable' };
    const { answer } = outcome;
    if (answer.kind === 'refused') return answer;
    if (await untilApplied(({ end }) => end >= answer.value.end, timeoutMs)) return { kind: 'applied', image: image() };
    return { kind: 'unavailable', reason: `the metadata of node ${self} is behind` };
  }
}
