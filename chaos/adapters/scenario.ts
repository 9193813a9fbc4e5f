/** A scenario is a few clients with queues of their own. A seed runs several at once, under the same faults. */
import type { Random } from '../../raft/index.ts';
import type { ProtocolName } from '../../src/config/index.ts';
import type { Stage } from '../workload/index.ts';
import type { Health } from './health.ts';
import type { Ledger, TrackedQueue } from './ledger/index.ts';
import type { User } from './user.ts';

export interface Scenario {
  /** The nodes serve these, and always the HTTP API. */
  readonly protocols: readonly ProtocolName[];
  /** Node settings that it needs, as `key=value`. */
  readonly settings?: readonly string[];
  /** The nodes' old space, from which their limits on state follow. By default they have none. */
  readonly oldSpaceBytes?: number;
  /** Sets up and spawns its clients. The cluster is healthy until the promise resolves, and for a moment after it. */
  start(context: ScenarioContext): Promise<void>;
}

export interface ScenarioContext {
  /** The scenario's name, which is a valid queue name. Start the names of queues with it. */
  readonly name: string;
  /** For the scenario's own parameters. */
  readonly random: Random;
  readonly stage: Stage;
  readonly ledger: Ledger;
  readonly health: Health;
  /** The lock duration to ask for: 30 minutes or 24 days. */
  readonly lockMs: number;
  /** The usual size of a message. */
  readonly bytes: number;
  /**
   * False once the drain has begun. From then on, clients start no sends or changes, and every queue needs a consumer that
   * reconnects and acknowledges everything.
   */
  isBusy(): boolean;
  /** A client whose name starts with the scenario's. */
  user(name: string): User;
  /** Runs a client's program. An exception fails the run. */
  spawn(name: string, program: (user: User) => Promise<void>): void;
  /** Like `spawn`, for a program that ends once `isBusy` is false. The drain waits for it. */
  task(name: string, program: (user: User) => Promise<void>): void;
  /** Waits until `holds`. If a healthy cluster takes too long, it reports `what` as a violation and resolves to false. */
  expect(what: string, holds: () => boolean): Promise<boolean>;
  /** The queue `shared`, without limits, on which messages cross protocols. Whoever asks for it must also consume it. */
  sharedQueue(): Promise<TrackedQueue>;
}
