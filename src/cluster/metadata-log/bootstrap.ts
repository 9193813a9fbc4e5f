/**
 * The first start of a cluster: who votes, before any log says so (docs/internals/membership.md).
 *
 * The voters are the configured nodes with the directories that their handshakes show, once *every* one of them was seen
 * with an empty directory at the same time. Each node finds out by itself; the first leader writes them into the log.
 * A node that comes with an empty directory later is an observer until it is added.
 *
 * Empty voters may also have lost their disks, while their cluster lives on in nodes that the configuration does not list. Those
 * keep dialling them. A node that gets such a call founds nothing, and a sole voter listens for one first. If the call comes
 * after the founding, the node is claimed and must stop.
 */
import { includesVoter, millis } from '../../../raft/index.ts';
import type { NodeId, Voter } from '../../../raft/index.ts';
import type { Clock, Store, Timer } from '../../../storage/index.ts';
import { formatAddress } from '../../platform/ports/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { Greeting, PeerIdentity, Registration } from '../../replication/peer/index.ts';
import type { MetadataImage } from '../metadata/index.ts';

/** The wait is counted in steps, so that a stall of this process cannot end it with a call unread. */
const LISTEN_STEP = millis(25);
/** After this, a stray call no longer stops a new cluster of several voters. */
const CLAIM_PERIOD_MS = 3_600_000;

export interface BootstrapOptions {
  readonly self: Voter;
  /** The advertised peer address. */
  readonly address: string;
  readonly store: Pick<Store, 'empty' | 'identity' | 'setBootstrapVoters'>;
  /** Empty if the node must never found a cluster. */
  readonly configured: readonly NodeId[];
  /** The `cluster.id` setting. */
  readonly clusterId: string | null;
  /** How long a sole voter listens before it founds a cluster. */
  readonly listenMs: number;
  readonly clock: Clock;
  readonly sink: LogSink;
  readonly image: () => MetadataImage;
  /** The image has this run's registration, so it is not that of a log that is still being replayed. */
  readonly isRegistered: () => boolean;
  /** Asked when all voters are empty. False: this node takes no part in the founding. */
  readonly mayFound?: () => boolean;
  readonly onFound: (voters: readonly Voter[]) => void;
  /** This node has founded a cluster, but it is a member of `clusterId`. */
  readonly onClaimed: (clusterId: string) => void;
}

export class Bootstrap {
  readonly #options: BootstrapOptions;
  readonly #isAlone: boolean;
  readonly #empty = new Map<NodeId, PeerIdentity>();
  /** False once this directory holds something, the voters were found, or an existing cluster has called. */
  #open: boolean;
  #voters: readonly Voter[] | null;
  /** Null unless this process has founded a cluster. */
  #foundedAt: number | null = null;
  #isStopped = false;
  #timer: Timer | null = null;

  constructor(options: BootstrapOptions) {
    const { self, store, configured, listenMs } = options;
    const { bootstrapVoters } = store.identity;
    this.#options = options;
    this.#isAlone = configured.length === 1 && configured[0] === self.node;
    this.#voters = bootstrapVoters ?? (this.#isAlone && listenMs === 0 ? [self] : null);
    this.#open = this.#voters === null && configured.includes(self.node) && (store.empty || this.#isAlone);
  }

  /** Found in this life or an earlier one, and durable unless this node is the only one. Null: not known. */
  get voters(): readonly Voter[] | null {
    return this.#voters;
  }

  /** Call once the peer port and the metadata log are open. */
  start(logNamesVoters: boolean): void {
    if (!this.#isAlone) return;
    if (logNamesVoters) this.#open = false;
    this.#listen(this.#options.listenMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#isStopped = true;
  }

  /** A hello was addressed to this node, whether or not it was accepted. */
  onGreeted({ sender, registered }: Greeting): void {
    const { configured, clusterId, sink } = this.#options;
    if (sender.empty || sender.clusterId === null || (clusterId ?? sender.clusterId) !== sender.clusterId) return;
    if (configured.includes(sender.node)) return;
    if (this.#open) {
      this.#open = false;
      // A node that restarts is called before it has opened its log.
      if (this.#options.store.empty)
        sink.log('warn', 'the data directory is empty, but an existing cluster calls this node: joining it', {
          clusterId: sender.clusterId,
          peer: sender.node,
        });
    } else if (
      registered !== undefined &&
      this.#mayBeClaimed(sender.clusterId) &&
      this.#isClaimedBy(sender.node, registered)
    ) {
      this.#isStopped = true;
      this.#options.onClaimed(sender.clusterId);
    }
  }

  onConnected(peer: PeerIdentity): void {
    if (!this.#open || this.#isAlone) return;
    const { self, configured } = this.#options;
    if (peer.empty) this.#empty.set(peer.node, peer);
    else this.#empty.delete(peer.node);
    const voters: Voter[] = [];
    for (const node of configured) {
      const identity = node === self.node ? self : this.#empty.get(node);
      if (identity === undefined) return;
      voters.push({ node, directory: identity.directory });
    }
    this.#open = false;
    if (this.#options.mayFound?.() === false) return;
    // Durable first, or a crash before the first log entry would leave nobody who may vote.
    void this.#options.store.setBootstrapVoters(voters).then(() => this.#found(voters));
  }

  onDisconnected(node: NodeId): void {
    this.#empty.delete(node);
  }

  #listen(leftMs: number): void {
    if (!this.#open) return;
    if (leftMs > 0) {
      this.#timer = this.#options.clock.setTimer(LISTEN_STEP, () => this.#listen(leftMs - LISTEN_STEP));
      return;
    }
    this.#open = false;
    if (this.#options.store.empty && this.#options.mayFound?.() === false) return;
    this.#found([this.#options.self]);
  }

  #found(voters: readonly Voter[]): void {
    this.#voters = voters;
    this.#foundedAt = this.#options.clock.now();
    this.#options.onFound(voters);
  }

  /** After a restart, only a sole voter can still be claimed, and only by a cluster with another id. */
  #mayBeClaimed(claimant: string): boolean {
    const { self, clock, image, isRegistered } = this.#options;
    const { voters, clusterId } = image();
    if (this.#isStopped) return false;
    if (this.#foundedAt !== null) return voters.length <= 1 || clock.now() - this.#foundedAt <= CLAIM_PERIOD_MS;
    const isSoleVoter = this.#isAlone && voters.length === 1 && includesVoter(voters, self);
    return isSoleVoter && isRegistered() && claimant !== clusterId;
  }

  /** A stranger that was merely told to join this address has not registered it. A caller whose id is in use here was replaced. */
  #isClaimedBy(caller: NodeId, registered: Registration): boolean {
    const { self, address, image } = this.#options;
    if (image().brokers.has(caller)) return false;
    return formatAddress(registered.peer) === address && registered.directory !== self.directory;
  }
}
