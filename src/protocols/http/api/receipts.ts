/**
 * Receipts as text: `partition-offset-token-queue`. The last part stands for the topic id, because a worker outlasts a queue that is
 * deleted and created again. A node of 0.9.0 refuses that part, so it is absent below feature level 10.
 */
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { hashOf } from '../../../queue/engine/index.ts';
import { queueError } from '../../../queue/service/index.ts';
import type { QueueError, Receipt } from '../../../queue/service/index.ts';
import { ApiError } from './api-error.ts';
import type { ApiCall } from './endpoint.ts';

const FORM = /^(\d{1,9})-(\d{1,15})-(\d{1,16})(?:-([\da-z]{1,11}))?$/;

export interface ParsedReceipt {
  readonly receipt: Receipt;
  readonly queue: string | undefined;
}

/** Of the topic that has the path's name now. */
function queueOf(call: ApiCall): string | undefined {
  const topic = call.node.image().topicsByName.get(call.param('topic'));
  return topic && hashOf(topic.id).toString(36);
}

/** Call it in the same turn as the receive. */
export function receiptFormat(call: ApiCall): (receipt: Receipt) => string {
  const queue = call.node.image().featureLevel < FeatureLevel.V10 ? undefined : queueOf(call);
  return ({ partition, offset, token }) => `${partition}-${offset}-${token}${queue === undefined ? '' : `-${queue}`}`;
}

/** The id of a wait has the same form, without the last part. */
export function parseReceipt(text: string, field = 'receipts'): ParsedReceipt {
  const [, partition, offset, token, queue] = FORM.exec(text) ?? [];
  if (token === undefined) throw new ApiError(400, `${field}: "${text.slice(0, 100)}" is not a receipt from a receive`);
  return { receipt: { partition: Number(partition), offset: Number(offset), token: Number(token) }, queue };
}

/** Call it in the same turn as the settlement. A queue that does not exist is left to that. */
export function refuseOtherQueue(call: ApiCall, { queue }: ParsedReceipt): QueueError | null {
  if (queue === undefined || queue === (queueOf(call) ?? queue)) return null;
  return queueError('stale', `the receipt is from another queue, such as a deleted one named ${call.param('topic')}`);
}
