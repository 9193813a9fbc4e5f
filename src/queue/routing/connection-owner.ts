/** What one client connection owns: its sessions and its exclusive queues. */
import type { Owner, Session } from './api.ts';
import { OwnerSession } from './owner-session.ts';
import type { CallerParts, OwnerParts } from './parts.ts';
import type { RoutingError } from './result.ts';

export interface OwnerEvents {
  readonly onEnd: ((error: RoutingError) => void) | undefined;
  readonly onClosed: (owner: ConnectionOwner) => void;
}

export class ConnectionOwner implements Owner {
  readonly vhost: string;
  readonly #parts: OwnerParts;
  readonly #events: OwnerEvents;
  readonly #sessions = new Set<Session>();
  #closing: Promise<unknown> | null = null;

  constructor(parts: CallerParts, vhost: string, events: OwnerEvents) {
    this.vhost = vhost;
    this.#parts = { ...parts, vhost, owned: new Map() };
    this.#events = events;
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
    this.#events.onClosed(this);
    await this.#closing;
  }

  end(error: RoutingError): void {
    void this.close();
    this.#events.onEnd?.(error);
  }
}
