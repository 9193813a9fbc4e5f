/**
 * Import this to stop kafkajs 2.2.4 from arming its throttle timer for an empty queue. It passes `-1 - Date.now()` as the delay,
 * for which newer versions of Node print a TimeoutNegativeWarning. Tests of kafkajs itself use it unchanged.
 */
import { createRequire } from 'node:module';

interface RequestQueue {
  readonly pending: readonly unknown[];
  scheduleCheckPendingRequests: (this: RequestQueue) => void;
}

const { prototype } = createRequire(import.meta.url)('kafkajs/src/network/requestQueue') as { prototype: RequestQueue };
const schedule = prototype.scheduleCheckPendingRequests;

prototype.scheduleCheckPendingRequests = function (): void {
  if (this.pending.length > 0) schedule.call(this);
};
