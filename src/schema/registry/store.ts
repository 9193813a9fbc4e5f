/** Reads and changes the registry's replicated state from any node. */
import { millis } from '../../../raft/index.ts';
import { noAnswer } from '../../cluster/controller/index.ts';
import type { CommandPort, SchemaAnswer, SchemaOperation } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { SchemaState, SubjectVersion } from '../../cluster/metadata/schemas/index.ts';
import { failure } from './errors.ts';

const TIMEOUT = millis(5000);
/** For operations that can be repeated after a change of the controller left their outcome unknown. */
const ATTEMPTS_MAX = 2;

export interface StoreNode {
  image(): MetadataImage;
  commands(): CommandPort;
  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean>;
}

export class SchemaStore {
  readonly #node: StoreNode;
  /** Settles when the newest read has ended. */
  #lastRead: Promise<unknown> = Promise.resolve();
  /** A read that has not been sent yet. A request must not join one that began before it. */
  #nextRead: Promise<unknown> | null = null;

  constructor(node: StoreNode) {
    this.#node = node;
  }

  /** What this node has applied, which may be outdated. */
  get local(): SchemaState {
    return this.#node.image().schemas;
  }

  /** Includes every change that was acknowledged before the call. Concurrent calls share one question to the controller. */
  async current(): Promise<SchemaState> {
    if (this.#nextRead === null) {
      this.#nextRead = this.#lastRead.then(() => {
        this.#nextRead = null;
        return this.submit({ kind: 'read' });
      });
      this.#lastRead = Promise.allSettled([this.#nextRead]).then(() => null);
    }
    await this.#nextRead;
    return this.local;
  }

  /** Resolves once this node has applied the state that the controller decided on. */
  async submit(operation: SchemaOperation): Promise<SchemaAnswer> {
    for (let attempt = 1; ; attempt += 1) {
      const outcome = await this.#node.commands().submit({ kind: 'change-schemas', operation }, TIMEOUT);
      if (outcome.kind === 'answer') {
        await this.#until(({ schemas }) => schemas.revision >= outcome.answer.revision);
        return outcome.answer;
      }
      // A deletion is not repeated, because the second attempt would report that nothing was found.
      if (outcome.kind !== 'unknown' || operation.kind === 'delete' || attempt === ATTEMPTS_MAX)
        throw failure('unavailable', noAnswer(outcome).message);
    }
  }

  /** Like {@link submit}, but throws a refusal. */
  async change(operation: SchemaOperation): Promise<readonly SubjectVersion[]> {
    const { refusal, versions } = await this.submit(operation);
    if (refusal !== null) throw failure(refusal.reason, refusal.message);
    return versions;
  }

  async #until(applied: (image: MetadataImage) => boolean): Promise<void> {
    if (!(await this.#node.untilApplied(applied, TIMEOUT)))
      throw failure('unavailable', 'this node has not caught up with the metadata log; retry, or use another node');
  }
}
