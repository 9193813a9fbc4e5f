/** What the conformance test needs from a protocol's client. */
import type { WireClient } from '../../../chaos/wire/index.ts';
import type { Clock } from '../../../src/platform/ports/index.ts';

export interface Client {
  readonly wire: WireClient;
  /** False, or `ConnectionClosed`: the node refused. A protocol without a login ignores the arguments. */
  logIn(user: string, secret: string): Promise<boolean>;
  /** Resolves with true once the message is confirmed. The body is ASCII. */
  publish(queue: string, body: string, headers?: Readonly<Record<string, string>>): Promise<boolean>;
  /** Receives, without a limit on unacknowledged messages if the protocol allows that, until the node refuses or closes. */
  consume(queue: string, onMessage: (body: string) => void): Promise<unknown>;
}

/** Features that a protocol can lack. Whether it has a login is in its definition. */
export type Feature =
  /** Messages have headers. */
  | 'headers'
  /** `max.connections` applies. */
  | 'connection limits'
  /** The node reads behind a waiting request, and executes that after a hang-up. A simulated reset drops what is unread. */
  | 'read-ahead'
  /** Messages are locked for as long as their connection lasts. */
  | 'deliveries of a connection'
  /** The node notices a client that has gone silent. */
  | 'idle deadline'
  /** The node enforces the deadlines of its sockets with the simulator's clock. */
  | 'simulated deadlines'
  /** The node knows which queue a connection consumes. */
  | 'consumers'
  /** A connection is bound to one login. */
  | 'sessions';

export interface Driver {
  /** Its key in `PROTOCOLS`, or `kafka` or `http`. */
  readonly protocol: string;
  /** For another transport on the protocol's port. */
  readonly transport?: string;
  /** With the reason for each. */
  readonly lacks?: Readonly<Partial<Record<Feature, string>>>;
  /** The client is connected afterwards. */
  create(clock: Clock): Client;
}
