/** Turns a queue with `queue.transient` into an ordinary one when anything but a beanstalkd client uses it. */
import { millis } from '../../../../raft/index.ts';
import type { CommandPort } from '../../../cluster/controller/index.ts';
import { isTransient, TRANSIENT } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';

const TIMEOUT = millis(10_000);
const RETRY_MS = 1000;
const CHANGES = [{ key: TRANSIENT, value: null, operation: 'delete' }] as const;

interface Options {
  readonly commands: CommandPort;
  readonly image: () => MetadataImage;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
}

export class TransientQueues {
  readonly #options: Options;
  /** The ids of the topics whose config is being removed. */
  readonly #keeping = new Set<string>();
  #closed = false;

  constructor(options: Options) {
    this.#options = options;
  }

  has(topicId: string): boolean {
    const topic = this.#options.image().topicsById.get(topicId);
    return isTransient(topic) && topic?.importing === undefined && !this.#keeping.has(topicId);
  }

  /** Does nothing for other topics. */
  keep(topicId: string): void {
    if (this.has(topicId)) void this.#removeConfig(topicId);
  }

  close(): void {
    this.#closed = true;
  }

  /** Repeats the command until the metadata shows its effect. */
  async #removeConfig(topicId: string): Promise<void> {
    const { commands, image, untilApplied } = this.#options;
    const resource = { kind: 'topic', name: image().topicsById.get(topicId)?.name ?? '' } as const;
    const resources = [{ resource, replaceAll: false, changes: CHANGES }];
    this.#keeping.add(topicId);
    for (let isDone = false; !isDone && !this.#closed;) {
      await commands.submit({ kind: 'alter-configs', resources, validateOnly: false }, TIMEOUT);
      isDone = await untilApplied(({ topicsById }) => !isTransient(topicsById.get(topicId)), RETRY_MS);
    }
    this.#keeping.delete(topicId);
  }
}
