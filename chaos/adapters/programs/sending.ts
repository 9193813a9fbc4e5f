/** What a scenario wants a producer to send, in terms that each protocol maps to its own. */
import { HEADERS } from '../../../src/message/index.ts';
import type { SendOptions, TrackedMessage } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

interface Addressed extends Pick<SendOptions, 'to' | 'bytes' | 'mayBeRefused'> {
  /** Sent as the protocol's tag, and as the header `tag`. */
  readonly tag?: string;
  /** The message group, whose messages keep their order. */
  readonly group?: string;
}

export interface SendPlan {
  readonly topic: string;
  /** The mean pause between two rounds of up to four messages. */
  readonly everyMs: number;
  /** Some messages are delayed by up to a second. */
  readonly delays?: boolean;
  next(user: User): Addressed;
  onSend?(outgoing: Outgoing): void;
}

export interface Outgoing {
  readonly message: TrackedMessage;
  readonly headers: Readonly<Record<string, string>>;
  readonly delayMs: number;
  readonly tag: string | undefined;
  readonly group: string | undefined;
}

/** Enters the plan's next message in the ledger. */
export function compose(
  { ledger, bytes }: ScenarioContext,
  user: User,
  plan: SendPlan,
  options: Partial<SendOptions> = {},
): Outgoing {
  const { tag, group, ...addressed } = plan.next(user);
  const delayMs = plan.delays === true && user.oneIn(6) ? user.pick(300, 1000) : 0;
  const message = ledger.send({ from: user.name, bytes, delayMs, ...addressed, ...options });
  const headers = { ...message.headers, ...(tag !== undefined && { tag }) };
  const outgoing = { message, headers, delayMs: message.delayMs, tag, group };
  plan.onSend?.(outgoing);
  return outgoing;
}

/** For the protocols that write records: its headers, with the queue's options among them. */
export function optionHeadersOf({ headers, delayMs, tag }: Outgoing): Readonly<Record<string, string>> {
  const delay = delayMs > 0 && { [HEADERS.delay]: `${delayMs}` };
  return { ...headers, ...delay, ...(tag !== undefined && { [HEADERS.tag]: tag }) };
}

/** @param failure resolves to null for a confirm, and rejects if no response will come */
export async function track(sent: readonly Outgoing[], failure: Promise<string | null>): Promise<void> {
  try {
    const reason = await failure;
    if (reason === null) for (const { message } of sent) message.confirmed();
    // One error for several messages says only that not all were stored. The earlier ones may have filled the queue.
    else sent.at(-1)?.message.failed(reason);
  } finally {
    for (const { message } of sent) message.unknown();
  }
}
