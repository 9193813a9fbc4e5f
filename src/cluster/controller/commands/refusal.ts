/**
 * Why the controller says no: every reason by name, and the Kafka error code that tells it to a client.
 *
 * A refusal is an answer, not a failure: the command changed nothing (of the item that it stands at).
 */

/** A named refusal; `message` is for people and names what was refused and what is allowed. */
export interface Refusal {
  readonly reason: RefusalReason;
  readonly message: string;
  /** The command can succeed once nodes that the cluster knows have started. */
  readonly awaitsNodes?: true;
  /** It would exceed a limit of the state memory. This is no reason of its own, because release 0.8.0 has no code for one. */
  readonly lacksMemory?: true;
}

/** Reason → Kafka error code. */
export const KAFKA_ERROR_OF = {
  'unknown-topic': 3,
  'unknown-topic-id': 100,
  'unknown-partition': 3,
  'invalid-topic-name': 17,
  'topic-already-exists': 36,
  'invalid-partitions': 37,
  'invalid-replication-factor': 38,
  'invalid-replica-assignment': 39,
  'invalid-config': 40,
  'invalid-request': 42,
  'not-leader': 6,
  'stale-term': 74,
  'stale-version': 95,
  'stale-incarnation': 77,
  'ineligible-replica': 107,
  'unknown-broker': 102,
  'node-in-use': 101,
  'insecure-node': 31,
  'unsafe-change': 42,
  'invalid-voter-key': 125,
  'duplicate-voter': 126,
  'voter-not-found': 127,
  'broker-alive': 42,
  'no-reassignment': 85,
  'election-not-needed': 84,
  'preferred-leader-not-available': 80,
  'eligible-leaders-not-available': 83,
  'unsupported-feature-level': 35,
  'invalid-feature-level': 95,
  'resource-not-found': 91,
  'duplicate-resource': 92,
  'unacceptable-credential': 93,
  'producer-ids-exhausted': -1,
} as const;

const POLICY_VIOLATION = 44;

export type RefusalReason = keyof typeof KAFKA_ERROR_OF;

/** The Kafka error code of a refusal. */
export function kafkaErrorOf(refusal: Refusal): number {
  return refusal.lacksMemory === true ? POLICY_VIOLATION : KAFKA_ERROR_OF[refusal.reason];
}

export function refusal(reason: RefusalReason, message: string): Refusal {
  return { reason, message };
}

export function memoryRefusal(reason: RefusalReason, message: string): Refusal {
  return { reason, message, lacksMemory: true };
}

/** Result of one item of a command. */
export type ItemResult<Value = null> =
  | { readonly kind: 'done'; readonly value: Value }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

export function done<Value>(value: Value): ItemResult<Value> {
  return { kind: 'done', value };
}
