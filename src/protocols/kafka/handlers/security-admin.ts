/** Sends the valid items of a user or ACL request to the controller, and waits until this node has applied the result. */
import { millis } from '../../../../raft/index.ts';
import { noAnswer } from '../../../cluster/controller/index.ts';
import type { ItemResult, Outcome, SecurityCommand } from '../../../cluster/controller/index.ts';
import type { SecurityImage } from '../../../cluster/metadata/index.ts';
import { errorCode } from '../../../kafka-wire/index.ts';
import type { ErrorName } from '../../../kafka-wire/index.ts';
import { resultCode } from './topic-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

export interface ItemStatus<Value = never> {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly value?: Value;
}

/** These requests carry no timeout. */
const COMMAND_TIMEOUT = millis(15_000);
/** Short, because a later change may have replaced this one. */
const APPLY_TIMEOUT_MS = 2000;

export function itemError(error: ErrorName, errorMessage: string): ItemStatus {
  return { errorCode: errorCode(error), errorMessage };
}

/** Returns one status for each of `items`. An item that is already an error is not sent. */
export async function submitItems<Item extends object, Value = null>(
  admin: TopicAdminOptions,
  items: readonly (Item | ItemStatus)[],
  commandOf: (valid: readonly Item[]) => SecurityCommand,
  isApplied: (security: SecurityImage, item: Item, value: Value) => boolean,
): Promise<readonly ItemStatus<Value>[]> {
  const isError = (item: Item | ItemStatus): item is ItemStatus => 'errorCode' in item;
  const valid = items.filter((item): item is Item => !isError(item));
  const failAll = (status: ItemStatus): readonly ItemStatus[] => items.map((item) => (isError(item) ? item : status));
  if (valid.length === 0) return items.filter(isError);
  const outcome: Outcome<SecurityCommand> = await admin.commands.submit(commandOf(valid), COMMAND_TIMEOUT);
  if (outcome.kind !== 'answer') {
    const { code, message } = noAnswer(outcome);
    return failAll({ errorCode: code, errorMessage: message });
  }
  const results = new Map(valid.map((item, at) => [item, outcome.answer[at] as ItemResult<Value>]));
  await admin.untilApplied(
    ({ security }) =>
      [...results].every(([item, result]) => result.kind !== 'done' || isApplied(security, item, result.value)),
    APPLY_TIMEOUT_MS,
  );
  return items.map((item) => {
    if (isError(item)) return item;
    const result = results.get(item);
    return { ...resultCode(result), ...(result?.kind === 'done' && { value: result.value }) };
  });
}
