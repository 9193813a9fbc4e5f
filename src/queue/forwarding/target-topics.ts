/** Finds the topics that a subscription forwards to. A missing one is created or waited for in the background. */
import { DEAD_LETTER_CONFIGS } from '../../cluster/metadata/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { ForwardingContext } from './context.ts';
import type { Destination } from './forward-plan.ts';

/** How long a topic may be missing, because metadata lags or it is about to be created, before its messages are buried. */
const MISSING_MS = 5000;
const RETRY_MS = 1000;

export type Resolution = Topic | 'pending' | { readonly refusal: string };

export class TargetTopics {
  readonly #context: ForwardingContext;
  readonly #replicationFactor: () => number | undefined;
  readonly #onResolved: () => void;
  readonly #missing = new Map<string, 'pending' | { readonly refusal: string; readonly until: number }>();

  /** `onResolved` is called when a topic is no longer pending. */
  constructor(context: ForwardingContext, replicationFactor: () => number | undefined, onResolved: () => void) {
    this.#context = context;
    this.#replicationFactor = replicationFactor;
    this.#onResolved = onResolved;
  }

  resolve({ topic: name, create }: Destination): Resolution {
    const known = this.#missing.get(name);
    // Even if the topic exists by now: later messages must not overtake the postponed ones.
    if (known === 'pending') return known;
    const topic = this.#context.image().topicsByName.get(name);
    if (topic !== undefined) return topic.internal ? { refusal: `topic ${name} is internal` } : topic;
    if (known !== undefined && known.until > this.#context.clock.now()) return known;
    this.#forgetExpired();
    this.#missing.delete(name);
    this.#missing.set(name, 'pending');
    void (create ? this.#create(name) : this.#waitFor(name)).then((refusal) => {
      if (refusal === null) this.#missing.delete(name);
      else this.#missing.set(name, { refusal, until: this.#context.clock.now() + MISSING_MS });
      this.#onResolved();
    });
    return 'pending';
  }

  /** Oldest first. Senders choose the names, and most never recur. */
  #forgetExpired(): void {
    for (const [name, known] of this.#missing) {
      if (known === 'pending' || known.until > this.#context.clock.now()) return;
      this.#missing.delete(name);
    }
  }

  async #waitFor(name: string): Promise<string | null> {
    const exists = await this.#context.untilApplied((image) => image.topicsByName.has(name), MISSING_MS);
    return exists ? null : `topic ${name} does not exist`;
  }

  async #create(name: string): Promise<string | null> {
    const replicationFactor = this.#replicationFactor();
    const declaration = {
      configs: DEAD_LETTER_CONFIGS,
      ...(replicationFactor === undefined ? {} : { replicationFactor }),
    };
    const result = await this.#context.queues.internal.declare(name, declaration);
    if (result.kind === 'ok' || result.code === 'conflict') return null;
    if (result.code !== 'unavailable') return `cannot create topic ${name}: ${result.message}`;
    await sleep(this.#context.clock, RETRY_MS);
    return null;
  }
}
