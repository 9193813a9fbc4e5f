/**
 * Finds the voters of the cluster that the `join` setting names, by asking the node at each address for theirs. Once this
 * node connects to the voters, their leader sends it the metadata log, which has all other addresses.
 *
 * A new node that only has `voters`, and is not among them, asks those after a while: the votes may have moved to other nodes.
 * For the same reason, any node that finds no controller at its start asks the members that it reaches.
 */
import { millis } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Timer } from '../../storage/index.ts';
import { decodeImage, emptyImage, encodeImage } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import type { Endpoint } from '../platform/ports/index.ts';
import type { PeerTransport } from '../replication/peer/index.ts';
import type { Method, Rpc } from '../replication/rpc/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

const RETRY = millis(200);
const ASK_VOTERS_AFTER = millis(2000);

/** The response is an image that holds only the registrations of the voters. */
export const DISCOVER_VOTERS: Method<null, MetadataImage> = {
  name: 'cluster.voters',
  timeoutMs: 5000,
  codec: {
    encodeRequest: () => new Uint8Array(),
    decodeRequest: () => null,
    encodeResponse: encodeImage,
    decodeResponse(bytes) {
      const decoded = decodeImage(bytes);
      if (decoded.kind === 'invalid') throw new Error(decoded.reason);
      return decoded.image;
    },
  },
};

export function describeVoters({ brokers, voters }: MetadataImage): MetadataImage {
  const voting = [...brokers].filter(([node]) => voters.some((voter) => voter.node === node));
  return { ...emptyImage(), brokers: new Map(voting) };
}

interface Seed {
  readonly endpoint: Endpoint;
  node: NodeId | null;
  /** The last failure that was logged. */
  failure: string | null;
  timer: Timer | null;
}

interface DiscoveringNode {
  readonly metadataLeader: NodeId | null;
  image(): MetadataImage;
}

export class VoterDiscovery {
  readonly #options: ClusterNodeOptions;
  readonly #transport: PeerTransport;
  readonly #rpc: Rpc;
  readonly #onChange: () => void;
  readonly #seeds: readonly Seed[];
  readonly #addresses = new Map<NodeId, Endpoint>();
  #membersTimer: Timer | null = null;
  #started = false;
  #stopped = false;

  constructor(options: ClusterNodeOptions, transport: PeerTransport, rpc: Rpc, onChange: () => void) {
    this.#options = options;
    this.#transport = transport;
    this.#rpc = rpc;
    this.#onChange = onChange;
    const { join, voters, node } = options.config;
    const asksVoters = join.length === 0 && options.store.empty && voters.every((voter) => voter.node !== node);
    const endpoints = asksVoters ? voters.map(({ peer }) => peer) : join;
    this.#seeds = endpoints.map((endpoint) => ({ endpoint, node: null, failure: null, timer: null }));
  }

  /** These are newer than the addresses in the metadata that this node is still replaying. */
  get addresses(): ReadonlyMap<NodeId, Endpoint> {
    return this.#addresses;
  }

  start(node: DiscoveringNode): void {
    if (this.#started) return;
    this.#started = true;
    const { config, ports } = this.#options;
    for (const seed of this.#seeds) {
      if (config.join.length > 0) void this.#poll(seed);
      else seed.timer = ports.clock.setTimer(ASK_VOTERS_AFTER, () => void this.#poll(seed));
    }
    this.#askMembersLater(node);
  }

  /** Called once the node serves, or stops. */
  stop(): void {
    this.#stopped = true;
    this.#addresses.clear();
    for (const { timer } of this.#seeds) timer?.cancel();
    this.#membersTimer?.cancel();
  }

  #askMembersLater(node: DiscoveringNode): void {
    const { config, ports } = this.#options;
    this.#membersTimer = ports.clock.setTimer(ASK_VOTERS_AFTER, () => {
      this.#askMembersLater(node);
      if (node.metadataLeader !== null) return;
      const known = [...node.image().brokers.keys(), ...config.voters.map((voter) => voter.node)];
      for (const member of new Set([...known, ...this.#addresses.keys()]))
        if (member !== config.node && this.#transport.status(member)?.connected === true)
          void this.#askMember(node, member);
    });
  }

  /** A member that is starting too may know less than this node. One that does not answer is asked again. */
  async #askMember(node: DiscoveringNode, member: NodeId): Promise<void> {
    const response = await this.#rpc.call(member, DISCOVER_VOTERS, null);
    if (this.#stopped || response.kind === 'error') return;
    const newer = [...response.value.brokers.values()].filter(
      (voter) =>
        voter.node !== this.#options.config.node &&
        this.#transport.status(voter.node)?.connected !== true &&
        voter.registeredAt > (node.image().brokers.get(voter.node)?.registeredAt ?? -1),
    );
    for (const voter of newer) this.#addresses.set(voter.node, voter.peer);
    if (newer.length > 0) this.#onChange();
  }

  async #poll(seed: Seed): Promise<void> {
    const { config, ports } = this.#options;
    const { clock, log } = ports;
    const found = await this.#ask(seed);
    if (this.#stopped) return;
    if (typeof found !== 'string') {
      for (const { node, peer } of found) this.#addresses.set(node, peer);
      this.#onChange();
    } else if (found !== seed.failure && config.machine === config.node && config.join.length > 0) {
      // Further workers stay silent: they may be waiting for worker 0, which starts with them.
      seed.failure = found;
      log.log('warn', 'cannot join yet: join must name the peer port of a running node', {
        address: formatAddress(seed.endpoint),
        reason: found,
        ...(config.peer.tls === null && {
          hint: 'if the cluster has peer.tls=require, add its TLS and security settings',
        }),
      });
    }
    seed.timer = clock.setTimer(RETRY, () => void this.#poll(seed));
  }

  /** Returns the addresses that it learned, or the reason for its failure. */
  async #ask(seed: Seed): Promise<readonly { readonly node: NodeId; readonly peer: Endpoint }[] | string> {
    if (seed.node === this.#options.config.node) return [];
    if (seed.node === null || this.#transport.status(seed.node)?.connected !== true) {
      const node = await this.#transport.identify(seed.endpoint);
      if (typeof node !== 'number') return node.reason;
      seed.node = node;
      return [{ node, peer: seed.endpoint }];
    }
    const response = await this.#rpc.call(seed.node, DISCOVER_VOTERS, null);
    if (response.kind === 'error') return response.message;
    return [...response.value.brokers.values()].filter(({ node }) => this.#seeds.every((each) => each.node !== node));
  }
}
