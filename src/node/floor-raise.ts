/**
 * What a node does while its cluster is below the floor. See docs/internals/feature-levels.md.
 *
 * ```
 *  leads the metadata group ─┬─ an older voter is connected ─▶ hand the leadership to it
 *                            ├─ every machine runs this release ─▶ append the raise
 *                            └─ otherwise ─▶ wait, and say for whom
 * ```
 *
 * The node keeps its vote and may win an election, because an older voter with a shorter log could not.
 */
import type { NodeId } from '../../raft/index.ts';
import { floorBlockers, floorRecords } from '../cluster/controller/index.ts';
import type { FloorBlockers, NodeVersions } from '../cluster/controller/index.ts';
import { nodesText } from '../cluster/health/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { hasReachedFloor, isBelowFloor } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { FLOOR_LEVEL, FLOOR_RELEASE } from '../platform/feature-level/index.ts';
import { Periodic } from '../platform/ports/index.ts';
import type { ClientServer } from '../server/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

const CHECK_INTERVAL_MS = 100;
/** Nodes that start together need a moment to find each other. */
const WARN_AFTER_MS = 2000;
const REMINDER_MS = 60_000;
/** A fenced node may be running, with an older release. It connects within this time. */
const FENCED_WAIT_MS = 3000;

const CLIENT_REFUSAL = `this node serves clients only from feature level ${FLOOR_LEVEL}`;
const BOTH_WAYS =
  `Either put ${FLOOR_RELEASE} on every node, this one included, and run \`flotilla cluster upgrade\`; ` +
  'or stop all nodes and start them all on this release';
const IF_LOST = 'If a node is gone for good, start an empty one with its node.id';

/** What peers may call below the floor: the metadata group's upkeep, and the controller, which only redirects. */
const METHODS = /^(controller\..*|cluster\.voters|cluster\.health|clock\.read|repair\.copy|metadata\.snapshot)$/;

export function refusalBelowFloor(image: MetadataImage, method: string): string | null {
  return isBelowFloor(image) && !METHODS.test(method) ? `the node waits for feature level ${FLOOR_LEVEL}` : null;
}

interface RaisingNode {
  readonly options: ClusterNodeOptions;
  readonly versions: NodeVersions;
  readonly metadata: MetadataGroup | null;
  readonly clients: Pick<ClientServer, 'setRefusal'>;
  readonly rescue: { readonly lostNodes: readonly NodeId[] };
  image(): MetadataImage;
}

export class FloorRaise {
  readonly #node: RaisingNode;
  readonly #checks: Periodic;
  /** False if the directory shows that the floor was reached: a lower level is then history that the node replays. */
  readonly #mayBeBelow: boolean;
  readonly #hasOlderData: boolean;
  /** The term in which this node has appended the raise. */
  #raisedIn: number | null = null;
  #handovers = 0;
  #leadingSince = 0;
  #warning: { readonly text: string | null; readonly dueAt: number } = { text: null, dueAt: Infinity };

  constructor(node: RaisingNode) {
    const { ports, store } = node.options;
    this.#node = node;
    this.#checks = new Periodic(ports.clock, CHECK_INTERVAL_MS, () => this.#check());
    this.#mayBeBelow = store.identity.formatVersion < FLOOR_LEVEL;
    this.#hasOlderData = this.#mayBeBelow && store.identity.clusterId !== null;
    if (this.#hasOlderData) node.clients.setRefusal(CLIENT_REFUSAL);
  }

  /** Why the node is not ready, and what the operator can do. Null unless the cluster is below the floor. */
  get obstacle(): string | null {
    const image = this.#node.image();
    if (!this.#isBelow(image) || !this.#mayBeBelow) return null;
    const { older, absent } = this.#blockers(image);
    const level = Math.max(image.featureLevel, this.#node.options.store.identity.formatVersion);
    const state = `the cluster is at feature level ${level}, and this release serves only from level ${FLOOR_LEVEL}`;
    if (older.length + absent.length === 0) return `${state}. The voters are about to raise it`;
    return [
      state,
      older.length > 0 && `An older release runs on ${nodesText(older)}`,
      absent.length > 0 && `There is no connection to ${nodesText(absent)}`,
      BOTH_WAYS,
      absent.length > 0 && IF_LOST,
    ]
      .filter((sentence) => sentence !== false)
      .join('. ');
  }

  start(): void {
    this.#leadingSince = this.#node.options.ports.clock.now();
    this.#checks.start();
  }

  onImage(image: MetadataImage): void {
    if (this.#checks.isStopped) return;
    const { clients, options } = this.#node;
    clients.setRefusal(this.#isBelow(image) ? CLIENT_REFUSAL : null);
    if (!hasReachedFloor(image)) return;
    this.stop();
    if (this.#hasOlderData)
      options.ports.log.log('warn', `feature level raised: only Flotilla ${FLOOR_RELEASE} or later opens this data`, {
        featureLevel: image.featureLevel,
      });
  }

  stop(): void {
    this.#checks.stop();
  }

  /** After a crash, the image may show no level until a leader has confirmed the log. */
  #isBelow(image: MetadataImage): boolean {
    return isBelowFloor(image) || (this.#hasOlderData && !hasReachedFloor(image));
  }

  #blockers(image: MetadataImage): FloorBlockers {
    return floorBlockers(image, this.#node.versions.members(image), this.#node.rescue.lostNodes);
  }

  #check(): void {
    const { metadata, options } = this.#node;
    const image = this.#node.image();
    this.#warn();
    // Until the image shows the leader's own term, the rest of the log may hold a raise.
    if (metadata?.replica.leads !== true || metadata.replica.term !== image.term) {
      this.#leadingSince = options.ports.clock.now();
      return;
    }
    if (this.#raisedIn === image.term) return;
    // The controller founds a new cluster, unless a voter lacks the floor.
    if (image.clusterId === null && this.#node.versions.foundingLevel() >= FLOOR_LEVEL) return;
    const { older, absent, stopped } = this.#blockers(image);
    const successors = older.filter((node) => metadata.replica.hasVoter(node));
    // In turn, because one of them may be shutting down.
    const to = successors[(this.#handovers += 1) % successors.length];
    if (to !== undefined) return metadata.replica.input({ kind: 'transfer', to });
    if (image.clusterId === null || older.length + absent.length > 0) return;
    const { clock, log } = options.ports;
    if (stopped.length > 0 && clock.now() - this.#leadingSince < FENCED_WAIT_MS) return;
    if (metadata.append(image.term, floorRecords(image, clock.wallNow())) === null) return;
    this.#raisedIn = image.term;
    if (stopped.length > 0)
      log.log('warn', `raising the feature level without fenced nodes: they need ${FLOOR_RELEASE} or later to return`, {
        nodes: stopped.join(),
      });
  }

  #warn(): void {
    const { clock, log } = this.#node.options.ports;
    const [text, now] = [this.obstacle, clock.now()];
    if (text !== this.#warning.text) this.#warning = { text, dueAt: now + WARN_AFTER_MS };
    if (text === null || now < this.#warning.dueAt) return;
    this.#warning = { text, dueAt: now + REMINDER_MS };
    log.log('warn', 'this node is not ready: the feature level is too low', { detail: text });
  }
}
