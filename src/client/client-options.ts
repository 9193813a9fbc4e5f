/** What a client needs from outside, and how patient it is. */
import type { Clock, Network, Random, StartThread } from '../platform/ports/index.ts';
import type { API_TABLE, Decoded } from '../kafka-wire/index.ts';
import type { Address } from './address.ts';
import type { SaslLogin } from './sasl.ts';

/** The ports of a client: real in the CLI, simulated in tests. */
export interface ClientPorts {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
  /** Whether the stacks of errors are sent. They name paths and lines, on which a simulated run must not depend. */
  readonly sendsStacks?: boolean;
  /** Calls back once the microtask queue is empty. Default: `clock.defer`, which costs a turn of the event loop. */
  readonly afterMicrotasks?: (callback: () => void) => void;
  /** Absent in the simulator. */
  readonly startThread?: StartThread;
  /** Calls back before the application's own handlers, and returns the function that stops listening. */
  readonly onUncaughtError?: (listener: () => void) => () => void;
}

export interface ClientOptions {
  readonly bootstrap: readonly Address[];
  readonly clientId: string;
  /** For SASL listeners. TLS is a property of the network port. */
  readonly sasl?: SaslLogin | undefined;
  /** Each new connection asks for the cluster id, and an address with another one counts as unreachable (`cluster-binding.ts`). */
  readonly checksCluster?: boolean;
  /** Implies `checksCluster`, and forbids any other cluster. */
  readonly clusterId?: string | undefined;
  /** With `checksCluster`: the cluster that it moves to need not be a restore of its own. */
  readonly movesToAnyCluster?: boolean;
  /** Milliseconds for one answer of one node; default 10,000. */
  readonly requestTimeoutMs?: number;
  /** Milliseconds for one connection; default 3,000. */
  readonly connectTimeoutMs?: number;
  /** Milliseconds over all retries of one call; default 30,000. */
  readonly callTimeoutMs?: number;
  /** A call also fails at its timeout while it waits for a response or behind other calls. Default: only after a failed attempt. */
  readonly strictTimeouts?: boolean;
  /** Until some node has responded, a silent one gets the whole call timeout: it may only be busy. */
  readonly waitsForFirstNode?: boolean;
  /** Milliseconds after which a topic in use is asked for anew, for partitions that were added; default 300,000. */
  readonly metadataMaxAgeMs?: number;
  /** Spends one request on asking the first node whether it is cut off or demoted. If it is, its peers are asked before it. */
  readonly checksFirstNode?: boolean;
  /** Receives the response to that check. */
  readonly onFirstNode?: OnFirstNode;
  /** By API name, where this client is to speak as an older one would. */
  readonly versionEnds?: ReadonlyMap<string, number>;
}

/** First and longest wait before something is tried again; grows by half each time, with jitter. */
export const BACKOFF_MIN_MS = 10;
export const BACKOFF_MAX_MS = 100;

/** Greatest answer that a client takes. */
export const ANSWER_BYTES_MAX = 256 << 20;

export type NodeDescription = Decoded<typeof API_TABLE.describeCluster.schema.response>;
export type OnFirstNode = (address: Address, description: NodeDescription) => void;
