/** The producer and the consumer that use the HTTP API in adapter scenarios. */
import type { TrackedDelivery } from '../ledger/index.ts';
import { compose, optionHeadersOf } from '../programs/index.ts';
import type { SendPlan, Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { Api } from './api.ts';

export interface HttpMessage {
  readonly partition: number;
  readonly offset: number;
  readonly value: string;
  readonly headers: readonly { readonly key: string; readonly value: string }[];
}

export interface Received {
  readonly messages: readonly (HttpMessage & { readonly receipt: string })[];
}

interface Held {
  readonly receipt: string;
  readonly delivery: TrackedDelivery;
}

/** Short, because the messages of a lost response stay locked for this long. */
const LOCK_MS = 1000;
const MARGIN_MS = 150;
const RETRY_DELAY_MS = 400;
const RETRY_MS = 300;
/** The ledger judges whether the queue may have been full. */
const FULL = 429;
const ACTIONS = { ack: 'ack', requeue: 'retry', reject: 'reject' } as const;

export async function produceOverHttp(
  context: ScenarioContext,
  user: User,
  plan: SendPlan,
  kind: 'queue' | 'fanout' = 'queue',
): Promise<void> {
  const api = new Api(context, user);
  const path = kind === 'queue' ? `/queues/${plan.topic}/messages` : `/topics/${plan.topic}/records`;
  while (context.isBusy()) {
    const batch = Array.from({ length: user.pick(1, 1, 4) }, () => compose(context, user, plan));
    const records = batch.map((each) => ({
      key: each.message.id,
      value: each.message.body.toString(),
      headers: Object.entries(optionHeadersOf(each)).map(([key, value]) => ({ key, value })),
    }));
    type Produced = { readonly results: readonly { readonly error?: string }[] };
    const { status, body } = await api.request<Produced>(`POST ${path}`, { records }, [FULL]);
    for (const [index, { message }] of batch.entries()) {
      const result = body.results?.[index];
      if (status === 0) message.unknown();
      else if (status === 200 || (result !== undefined && result.error === undefined)) message.confirmed();
      else message.failed(`${status} ${body.error}`);
    }
    await user.pause(plan.everyMs);
  }
}

export interface HttpSubscription {
  readonly source: Source;
  /** An operator kicks buried messages. */
  readonly buries?: boolean;
  /** The broker creates the queue when it is first needed. */
  readonly mayBeMissing?: boolean;
  /** The mean pause after each receive, until the drain. */
  readonly restMs?: number;
}

/** Settles several receipts at once. It also renews locks, outlasts them, and hangs up during a wait. */
export async function consumeOverHttp(context: ScenarioContext, user: User, plan: HttpSubscription): Promise<void> {
  const { source, mayBeMissing = false, restMs = 0 } = plan;
  const api = new Api(context, user);
  const group = source.group === '' ? '' : `&group=${source.group}`;
  for (;;) {
    const consumer = source.queue.consumer(user.name, { lockMs: LOCK_MS - MARGIN_MS });
    const line = `POST /queues/${source.topic}/receive?wait=3s&lock=${LOCK_MS}&max=${user.pick(1, 3, 20)}${group}`;
    const impatience = source.misbehaves(user, 15) ? user.pause(50).then(() => api.hangUp()) : null;
    const expected = [...(mayBeMissing ? [404] : []), ...(impatience === null ? [] : [0])];
    const { status, body } = await api.request<Received>(line, undefined, expected);
    const held = (body.messages ?? []).flatMap(({ receipt, value, headers }) => {
      const named = Object.fromEntries(headers.map((header) => [header.key, header.value]));
      const delivery = source.received(consumer, Buffer.from(value), named);
      return delivery === null ? [] : [{ receipt, delivery }];
    });
    await impatience;
    await user.pause(status === 200 ? 20 : RETRY_MS);
    if (held.length > 0 && source.misbehaves(user, 30)) continue;
    await settleAll(context, user, api, plan, held);
    consumer.close();
    if (restMs > 0 && context.isBusy()) await user.pause(restMs);
  }
}

async function settleAll(
  { ledger, lockMs }: ScenarioContext,
  user: User,
  api: Api,
  { source, buries = false }: HttpSubscription,
  held: Held[],
): Promise<void> {
  const line = `POST /queues/${source.topic}/settle${source.group === '' ? '' : `?group=${source.group}`}`;
  let lockedUntil = (held[0]?.delivery.at ?? 0) + LOCK_MS - MARGIN_MS;
  const settle = async (some: readonly Held[], fields: object): Promise<readonly boolean[]> => {
    const json = { receipts: some.map(({ receipt }) => receipt), ...fields };
    const { body } = await api.insist<{ results: string[] }>(line, json, ledger.now() < lockedUntil ? [] : [409]);
    return some.map((_, index) => body.results?.[index] === 'ok');
  };
  if (held.length > 0 && source.misbehaves(user, 12)) {
    if (!(await settle(held, { action: 'renew', duration: `${lockMs}` })).includes(false)) lockedUntil = Infinity;
    await user.sleep(LOCK_MS + MARGIN_MS);
  }
  while (held.length > 0) {
    const [some, action, sentAt] = [held.splice(0, user.pick(1, 2, 20)), source.drawAction(user), ledger.now()];
    const variant = action === 'requeue' ? user.pick('retry', 'delay', buries ? 'bury' : 'retry') : null;
    // A buried message is still owed, because the operator kicks it.
    const settlements = some.map(({ delivery }) => delivery.settle(action));
    const duration = variant === 'delay' && { duration: `${RETRY_DELAY_MS}` };
    const results = await settle(some, { action: variant === 'bury' ? variant : ACTIONS[action], ...duration });
    for (const [index, { delivery }] of some.entries()) {
      if (results[index] !== true) continue;
      settlements[index]?.committed();
      if (variant === 'bury') source.withhold(delivery.message, sentAt, Infinity, 'a bury');
      if (variant === 'delay') source.withhold(delivery.message, sentAt, RETRY_DELAY_MS, 'a retry with a delay');
    }
  }
}
