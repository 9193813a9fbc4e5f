/** What one client connection owns: its sessions and its exclusive queues. */
import type { Owner, Session } from './api.ts';
import { OwnerSession } from './owner-session.ts';
import type { CallerParts, OwnerParts } from './parts.ts';

export class ConnectionOwner implements Owner {
  readonly vhost: string;
  readonly #parts: OwnerParts;
  readonly #onClosed: () => void;
  readonly #sessions = new Set<Session>();
  #closing: Promise<unknown> | null = null;

  constructor(parts: CallerParts, vhost: string, onClosed: () => void) {
    this.vhost = vhost;
    this.#parts = { ...parts, vhost, owned: new Map() };
    this.#onClosed = onClosed;
  }

  get ownsQueues(): boolean {
    return this.#parts.owned.size > 0;
  }

  session(): Session {
    const session: Session = new OwnerSession(this.#parts, () => this.#sessions.delete(session));
    this.#sessions.add(session);
    if (this.#closing !== null) void session.close();
    return session;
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
