/** Deletes a queue through the controller, and returns once this node's metadata shows it. */
import { deleteQueue, wrongMode } from '../service/index.ts';
import type { Operation } from './operation.ts';

export const deletion: Operation<undefined, null> = {
  permission: { topic: 'delete' },
  allowsInternal: true,
  check: ({ topic, group }) => wrongMode(topic, group),
  run: ({ context, topic }) => deleteQueue(context, topic),
  audit: { change: () => 'delete' },
};
