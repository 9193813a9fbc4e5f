/** What one client connection owns: its sessions and its exclusive queues. */
import type { Principal } from '../../../security/index.ts';
import type { CloseReport } from '../../service/index.ts';
import type { Owner, Session } from '../api.ts';
import { refuseChannel } from './client-limits.ts';
import type { Client } from './client-limits.ts';
import { OwnerSession } from './owner-session.ts';
import type { CallerParts, OwnerParts } from '../parts.ts';
import type { RoutingError } from '../result.ts';

export class ConnectionOwner implements Owner, Client {
  readonly vhost: string;
  readonly principal: Principal;
  readonly protocol: string;
  readonly #clients: () => Iterable<Client>;
  readonly #parts: OwnerParts;
  readonly #onClosed: () => void;
  readonly #sessions = new Set<OwnerSession>();
  #closing: Promise<unknown> | null = null;

  /** `clients` lists the owners of this node. */
  constructor(
    parts: CallerParts,
    vhost: string,
    clients: () => Iterable<Client>,
    onClosed: () => void,
    endOwner: OwnerParts['endOwner'],
  ) {
    this.vhost = vhost;
    this.principal = parts.principal;
    this.protocol = parts.protocol;
    this.#clients = clients;
    this.#parts = { vhost, owned: new Map(), endOwner, ...parts };
    this.#onClosed = onClosed;
  }

  get ownsQueues(): boolean {
    return this.#parts.owned.size > 0;
  }

  get sessionCount(): number {
    return this.#sessions.size;
  }

  exclusiveQueues(): ReturnType<Owner['exclusiveQueues']> {
    return [...this.#parts.owned.values()].map(({ entry: { name, topic }, queue }) => {
      const { messages, unacknowledged } = queue.counts();
      return { name, topic, messages: messages + unacknowledged };
    });
  }

  checkChannel(): RoutingError | null {
    return refuseChannel(this.#parts.context.image().routing, this.#clients(), this.principal);
  }

  session(): Session {
    const session: OwnerSession = new OwnerSession(this.#parts, () => this.#sessions.delete(session));
    this.#sessions.add(session);
    if (this.#closing !== null) void session.close();
    return session;
  }

  reportClose(report: CloseReport): void {
    for (const session of this.#sessions) session.reportClose(report);
  }

  async close(): Promise<void> {
    const { owned, temporaries } = this.#parts;
    this.#closing ??= Promise.all([
      ...[...this.#sessions].map((session) => session.close()),
      ...[...owned.values()].map((queue) => temporaries.delete(queue)),
    ]);
    this.#onClosed();
    await this.#closing;
  }
}
