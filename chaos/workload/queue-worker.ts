/** What the consumers of the queue workload have in common: they misbehave until `stop`, and work until `close`. */
import type { Random } from '../../raft/index.ts';
import { ClientError } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import type { Stage } from './stage.ts';

export abstract class QueueWorker {
  readonly name: string;
  /** Its work never ends by itself, so nobody waits for it. */
  readonly pending = 0;
  protected readonly stage: Stage;
  protected readonly client: KafkaClient;
  protected behaves = false;
  readonly #random: Random;

  constructor(stage: Stage, { name, random }: { readonly name: string; readonly random: Random }) {
    this.name = name;
    this.stage = stage;
    this.client = stage.cluster.client(name, { requestTimeoutMs: 1500 });
    this.#random = random;
  }

  start(): this {
    this.spawn(this.run());
    return this;
  }

  stop(): void {
    this.behaves = true;
  }

  close(): void {
    this.client.close();
  }

  protected abstract run(): Promise<void>;

  protected spawn(work: Promise<void>): void {
    work.catch((error: unknown) => {
      if (!(error instanceof ClientError && error.kind === 'closed')) this.stage.cluster.world.fail(error);
    });
  }

  protected misbehaves(oneIn: number): boolean {
    return !this.behaves && this.#random.below(oneIn) === 0;
  }
}

/** Faults cause client errors. Anything else ends the run. */
export function retriable(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error;
}
