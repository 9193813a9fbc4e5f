/** Checks that the ledger does not make: refused requests other than sends, prompt deliveries, and the order of message groups. */
import type { Operation, TrackedDelivery, TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import type { Outgoing } from './sending.ts';

/** `Health` takes this long to notice a fault that is no decision. */
const NOTICE_MS = 200;
const POLL_MS = 20;

/** A valid request that began at `since` has failed, which needs a fault. */
export function checkRefusal({ stage, ledger, health }: ScenarioContext, since: number, what: string): void {
  const at = ledger.now();
  stage.cluster.world.after(NOTICE_MS, () => {
    if (health.isCalm(since, at)) ledger.report('A7', `${what} at ${at.toFixed(1)} ms, in a healthy cluster`);
  });
}

/**
 * For a request that succeeded after retries, or that changes the metadata. Under faults an earlier attempt may still be on its way,
 * and a node may lag, so the operation stays open.
 */
export async function confirmIfCalm(
  { ledger, health }: ScenarioContext,
  user: User,
  ...operations: readonly Operation[]
): Promise<void> {
  await user.sleep(NOTICE_MS);
  for (const operation of operations) if (health.isCalm(operation.start, ledger.now())) operation.done();
}

/** For the setup of a scenario, when the cluster is healthy. */
export async function checkSoon(
  { ledger }: ScenarioContext,
  user: User,
  withinMs: number,
  what: string,
  holds: () => boolean,
): Promise<void> {
  const deadline = ledger.now() + withinMs;
  while (!holds() && ledger.now() < deadline) await user.sleep(POLL_MS);
  if (!holds()) ledger.report('A4', `${user.name} waited ${withinMs} ms in a healthy cluster until ${what}`);
}

/** For the messages of one producer. Their order holds under faults too. */
export class GroupOrder {
  readonly #context: ScenarioContext;
  readonly #queue: TrackedQueue;
  readonly #isPinned: boolean;
  /** Each message with those that were sent to its group before it. */
  readonly #earlier = new Map<TrackedMessage, readonly TrackedMessage[]>();
  readonly #groups = new Map<string | undefined, readonly TrackedMessage[]>();

  /** @param isPinned a consumer may hold several messages of a group */
  constructor(context: ScenarioContext, queue: TrackedQueue, isPinned: boolean) {
    this.#context = context;
    this.#queue = queue;
    this.#isPinned = isPinned;
  }

  readonly onSend = ({ message, group }: Outgoing): void => {
    const earlier = this.#groups.get(group) ?? [];
    this.#earlier.set(message, earlier);
    this.#groups.set(group, [...earlier, message]);
  };

  readonly onDelivery = ({ message, consumer }: TrackedDelivery): void => {
    const { ledger, health } = this.#context;
    const isPassed = (other: TrackedMessage): boolean =>
      (this.#queue.deliveries.get(other) ?? []).some(
        (each) =>
          each.settlement?.kind === 'ack' ||
          each.settlement?.kind === 'reject' ||
          (this.#isPinned && each.consumer === consumer),
      );
    const overtaken = this.#earlier
      .get(message)
      ?.find(
        (other) =>
          other.outcome === 'confirmed' && !isPassed(other) && !health.mayBeUnsynced(other.sentAt, other.resolvedAt),
      );
    if (overtaken !== undefined)
      ledger.report('A6', `${consumer.name} received ${message.id} while ${overtaken.id} of its group was unfinished`);
  };
}
