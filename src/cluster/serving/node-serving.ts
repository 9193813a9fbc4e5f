/** Gathers the facts of a running node. Every read looks at the clock, because a cached state would survive a pause. */
import type { Incarnation, Millis, NodeId } from '../../../raft/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type { MetadataImage } from '../metadata/index.ts';
import { ADMISSION } from './admission.ts';
import type { Admission } from './admission.ts';
import { isRegistered, nodeState } from './node-state.ts';
import type { HealthFacts, NodeState } from './node-state.ts';

export interface Staleness {
  /** Starts with "this node". */
  readonly reason: string;
  /** It may lack even what it knew before its restart, so it lists nothing. */
  readonly isIncomplete: boolean;
}

/** Has the form of the queue service's errors. */
export interface RetriableRefusal {
  readonly kind: 'error';
  readonly code: 'unavailable';
  readonly message: string;
}

export interface ServingSources {
  readonly lifecycle: {
    readonly state: string;
    readonly heardAt: number;
    readonly metadataAt: number;
    heartbeatSoon(): void;
  };
  readonly health: { readonly facts: HealthFacts };
  image(): MetadataImage;
}

export interface ServingOptions {
  readonly self: { readonly node: NodeId; readonly incarnation: Incarnation };
  readonly clock: Clock;
  readonly sessionMs: Millis;
  /** The state may have changed. The lapse of a session is not reported. */
  readonly onChange: () => void;
}

/** The part that protocols and services read. */
export type Serving = Omit<NodeServing, 'onImage' | 'onLifecycle' | 'leave'>;

const CONFIRMATION_POLL_MS = 10;

const unavailable = (message: string): RetriableRefusal => ({ kind: 'error', code: 'unavailable', message });

export class NodeServing {
  readonly #node: ServingSources;
  readonly #options: ServingOptions;
  #registeredAt = -Infinity;
  #hasStarted = false;
  #isLeaving = false;
  #staysFenced = false;
  #fenceTimer: Timer | null = null;

  constructor(node: ServingSources, options: ServingOptions) {
    this.#node = node;
    this.#options = options;
  }

  get state(): NodeState {
    return nodeState({
      health: this.#node.health.facts,
      isRegistered: this.isRegistered(),
      hasStarted: this.#hasStarted,
      isLeaving: this.#isLeaving,
      staysFenced: this.#staysFenced,
      hasSession: this.hasSession,
    });
  }

  get admission(): Admission {
    return ADMISSION[this.state];
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  get hasSession(): boolean {
    return this.#isRecent(this.#node.lifecycle.heardAt);
  }

  /** Null if its metadata has every change that is older than a session timeout. */
  get staleness(): Staleness | null {
    const { lifecycle } = this.#node;
    const { trustsMetadata, description } = this.admission;
    if (trustsMetadata && this.#isRecent(Math.max(lifecycle.metadataAt, this.#registeredAt))) return null;
    const reason = `this node ${trustsMetadata ? 'is behind the metadata log' : description}`;
    return { reason, isIncomplete: !this.isRegistered() };
  }

  get queueRefusal(): RetriableRefusal | null {
    const { queueClients, description } = this.admission;
    if (queueClients === 'serve') return null;
    return unavailable(`this node ${description} and cannot serve queues: use another node`);
  }

  /** Stands in for "does not exist". Null: the node may say that. */
  get absenceRefusal(): RetriableRefusal | null {
    const { staleness } = this;
    return staleness && unavailable(`${staleness.reason}, so it cannot tell what exists: retry, or use another node`);
  }

  get listingRefusal(): RetriableRefusal | null {
    return this.isRegistered() ? null : this.absenceRefusal;
  }

  /** Waits until the node knows this topic, has all metadata from before the call, or is stale. That takes a session timeout at most. */
  async lookFor(topic: string): Promise<void> {
    const [{ lifecycle }, { clock }] = [this.#node, this.#options];
    const since = clock.now();
    while (!this.#node.image().topicsByName.has(topic) && lifecycle.metadataAt < since && this.staleness === null) {
      lifecycle.heartbeatSoon();
      await sleep(clock, CONFIRMATION_POLL_MS);
    }
  }

  readonly isRegistered = (image: MetadataImage = this.#node.image()): boolean =>
    isRegistered(image, this.#options.self.node, this.#options.self.incarnation);

  onImage(image: MetadataImage): void {
    const { self, clock, onChange } = this.#options;
    if (this.isRegistered(image)) {
      if (this.#registeredAt === -Infinity) this.#registeredAt = clock.now();
      this.#hasStarted ||= this.#node.lifecycle.state === 'serving' && image.brokers.get(self.node)?.fenced === false;
    }
    onChange();
  }

  onLifecycle(): void {
    const { state, heardAt } = this.#node.lifecycle;
    const { clock, sessionMs, onChange } = this.#options;
    this.#fenceTimer?.cancel();
    if (state === 'serving') this.#staysFenced = false;
    if (state === 'fenced' && heardAt > -Infinity)
      this.#fenceTimer = clock.setTimer(sessionMs, () => {
        this.#staysFenced = true;
        onChange();
      });
    this.onImage(this.#node.image());
  }

  leave(): void {
    this.#isLeaving = true;
  }

  #isRecent(at: number): boolean {
    return this.#options.clock.now() - at < this.#options.sessionMs;
  }
}
