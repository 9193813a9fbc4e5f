/** Creates the queues behind a connection's destinations, including the temporary ones. */
import { ActiveMqQueues } from '../../queue/activemq/index.ts';
import type { Session } from '../../queue/routing/index.ts';
import { ok } from '../../queue/service/index.ts';
import type { NodeServices } from '../index.ts';
import { formatDestination } from './destination.ts';
import type { Destination } from './destination.ts';
import { quoted, refusal } from './frame.ts';
import type { Refusal } from './frame.ts';

const TEMPORARY_MAX = 1000;

export class QueueCreation extends ActiveMqQueues {
  readonly #node: NodeServices;
  readonly #session: Session;
  /** Queue names by `temp-` destination. */
  readonly #temporary = new Map<string, string>();
  /** Those whose subscription has ended and that no frame has named since, oldest first. */
  readonly #released = new Set<string>();

  constructor(node: NodeServices, session: Session, vhost: string) {
    super(node, session, vhost);
    this.#node = node;
    this.#session = session;
  }

  /** Reports a message group that an existing queue does not keep in order. */
  checkGroups(queue: string): void {
    if (!this.ignoresGroups(queue)) return;
    this.#node.ignoredOptions.report({
      protocol: 'stomp',
      option: 'JMSXGroupID',
      resource: `SEND ${quoted(`/queue/${queue}`)}`,
      effect: "a group's messages go to any subscriber; set queue.order on the queue",
    });
  }

  /** The queue behind a `temp-` destination, if it has been created. It counts as in use again. */
  knownTemporary(destination: Destination): string | undefined {
    const key = formatDestination(destination);
    this.#released.delete(key);
    return this.#temporary.get(key);
  }

  onUnsubscribed(destination: Destination): void {
    const key = formatDestination(destination);
    if (this.#temporary.has(key)) this.#released.add(key);
  }

  /** Deletes one released destination that has no message and no other subscriber. Naming it later creates it again. */
  async #makeRoom(): Promise<boolean> {
    for (const key of [...this.#released]) {
      this.#released.delete(key);
      const deleted = await this.#session.deleteQueue(this.#temporary.get(key) ?? '', {
        ifEmpty: true,
        ifUnused: true,
      });
      if (deleted.kind === 'ok') return this.#temporary.delete(key);
      this.#released.add(key);
    }
    return false;
  }

  async temporary(destination: Destination): Promise<{ readonly kind: 'ok'; readonly value: string } | Refusal> {
    const known = this.knownTemporary(destination);
    if (known !== undefined) return ok(known);
    if (this.#temporary.size >= TEMPORARY_MAX && !(await this.#makeRoom()))
      return refusal(`a connection can have at most ${TEMPORARY_MAX} temporary destinations`);
    const declared = await this.#session.declareQueue({ name: '', durable: false, exclusive: true });
    if (declared.kind === 'error') return declared;
    this.#temporary.set(formatDestination(destination), declared.value.name);
    return ok(declared.value.name);
  }
}
