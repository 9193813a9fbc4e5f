/**
 * Keeps a user's client ids unique in the cluster. A node records a claim and then asks every unfenced node, so of two simultaneous
 * claims at least one sees the other. A fenced node closes its clients.
 *
 * A client that reconnects names its earlier connection, and replaces it.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import { REQUEST_TIMEOUT_MS } from '../service/index.ts';

interface Host {
  readonly options: { readonly config: { readonly node: NodeId }; readonly ports: { readonly clock: Clock } };
  readonly rpc: Rpc;
  image(): MetadataImage;
}

type Outcome =
  | { readonly kind: 'ok' }
  | { readonly kind: 'error'; readonly code: 'client-id' | 'unavailable'; readonly message: string };

interface Claim {
  readonly principal: string;
  readonly clientId: string;
  readonly connectionId: string;
}

export interface Holder extends Claim {
  /** Closes the connection, and resolves once it has released what it held. */
  readonly evict: () => Promise<void>;
}

const isText = (value: unknown): boolean => typeof value === 'string';
const IS_FREE = defineMethod<Claim, boolean>('openwire-client-id', {
  timeoutMs: 2000,
  isRequest: hasFields({ principal: isText, clientId: isText, connectionId: isText }),
});
const RETRY_MS = 200;
const DONE: Outcome = { kind: 'ok' };
const OF_NODE = new WeakMap<Rpc, ClientIds>();
/** An OpenWire client that has no id makes up a unique one of this form. */
export const isGenerated = (clientId: string): boolean => /^ID:.+-\d+-\d{13,}-\d+:\d+$/.test(clientId);

const keyOf = ({ principal, clientId }: Claim): string => JSON.stringify([principal, clientId]);
const refusal = (code: 'client-id' | 'unavailable', message: string): Outcome => ({ kind: 'error', code, message });
const inUse = ({ clientId }: Claim): Outcome =>
  refusal('client-id', `the client id ${JSON.stringify(clientId)} is already connected`);

export class ClientIds {
  readonly #node: Host;
  readonly #holders = new Map<string, Holder>();

  /** All protocols of a node share one. */
  static of(node: Host): ClientIds {
    return OF_NODE.getOrInsertComputed(node.rpc, () => new ClientIds(node));
  }

  private constructor(node: Host) {
    this.#node = node;
    node.rpc.serve(IS_FREE, (claim) => this.#isFree(claim));
  }

  /** Call {@link release} in the end, also after a refusal. */
  async claim(holder: Holder, isReconnect: boolean): Promise<Outcome> {
    const { principal, clientId, connectionId } = holder;
    const claim = { principal, clientId, connectionId };
    if (!(await this.#isFree(claim)) || this.#holders.has(keyOf(claim))) return inUse(claim);
    this.#holders.set(keyOf(claim), holder);
    const peers = [...this.#node.image().brokers.keys()].filter((peer) => peer !== this.#node.options.config.node);
    if (!isGenerated(clientId)) {
      const answers = await Promise.all(peers.map((peer) => this.#ask(peer, claim)));
      return answers.find(({ kind }) => kind === 'error') ?? DONE;
    }
    // If this does not arrive, the earlier connection ends by its inactivity timeout or with its node.
    if (isReconnect) for (const peer of peers) void this.#node.rpc.call(peer, IS_FREE, claim);
    return DONE;
  }

  release(holder: Holder): void {
    if (this.#holders.get(keyOf(holder)) === holder) this.#holders.delete(keyOf(holder));
  }

  async #isFree(claim: Claim): Promise<boolean> {
    const holder = this.#holders.get(keyOf(claim));
    if (holder !== undefined && holder.connectionId !== claim.connectionId) return false;
    await holder?.evict();
    return true;
  }

  async #ask(peer: NodeId, claim: Claim): Promise<Outcome> {
    const { clock } = this.#node.options.ports;
    const deadline = clock.now() + REQUEST_TIMEOUT_MS;
    while (this.#node.image().brokers.get(peer)?.fenced === false) {
      const isFree = await this.#node.rpc.call(peer, IS_FREE, claim);
      if (isFree.kind === 'ok') return isFree.value ? DONE : inUse(claim);
      // That node has had no JMS client.
      if (isFree.code === 'unsupported') break;
      await sleep(clock, RETRY_MS);
      if (clock.now() >= deadline || !this.#holders.has(keyOf(claim)))
        return refusal('unavailable', `node ${peer} did not tell whether the client id is in use; retry`);
    }
    return DONE;
  }
}
