/** Asks the controller whether a mirror copies the commits of a group. Null: it cannot tell. It needs feature level 10. */
import { defineMethod, hasFields } from '../replication/rpc/index.ts';

const isText = (value: unknown): boolean => typeof value === 'string';

export const COPIES_GROUP = defineMethod<{ readonly mirror: string; readonly group: string }, boolean | null>(
  'mirror.copies-group',
  {
    timeoutMs: 2000,
    isRequest: hasFields({ mirror: isText, group: isText }),
  },
);
