/**
 * Every queue operation, by name. The names of those with `fields` are part of the wire protocol.
 *
 * To add an operation:
 * 1. Write an `Operation` in this folder and list it here. `purge.ts` is a short example, and `browse.ts` defines its own call to the
 *    leaders. Refuse a new call in `check` below the unreleased feature level, because the last release does not serve it.
 * 2. Give it `fields`. Kafka's port then serves it through `QueueOperation`, which the client sends with `queueOperation()`.
 *    Add no request of its own.
 * 3. Add an endpoint in src/protocols/http/api/endpoints that has `requires: forOperation(name)` and calls `operate()`.
 *    Add its path to docs/reference/http-api.md.
 * 4. Add its requests to test/security/operation-rig.ts. Run `npx vitest run test/security/queue-operations -u`, and read the new lines
 *    of queue-operations.txt.
 */
import { browse, list } from './admin/list.ts';
import { purgeByState } from './admin/purge-by-state.ts';
import { cancelJobs, findJobs, promoteJobs, removeJobs, retryJobs } from './admin/single-jobs.ts';
import { cancel } from './cancel.ts';
import { children, tree } from './children/index.ts';
import { counts } from './counts.ts';
import { duplicates, findJob, isDuplicate } from './deduplication.ts';
import { deletion } from './delete.ts';
import { events } from './events.ts';
import { eraseHistory, eraseStep, history, replay } from './history/index.ts';
import { jobs } from './jobs.ts';
import { kick, kickStep } from './kick.ts';
import { find, trace } from './lookup/index.ts';
import { pause } from './pause.ts';
import { peek } from './peek.ts';
import { purge, purgeStep } from './purge.ts';
import { redrive } from './redrive.ts';
import { returning } from './returning.ts';
import { deleteSchedule, listSchedules, setSchedule } from './schedule/index.ts';
import { groups, subscribe, unsubscribe } from './subscriptions.ts';

export const OPERATIONS = {
  counts,
  groups,
  subscribe,
  unsubscribe,
  delete: deletion,
  purge,
  purgeStep,
  purgeByState,
  kick,
  kickStep,
  cancel,
  cancelJobs,
  promoteJobs,
  retryJobs,
  removeJobs,
  pause,
  peek,
  browse,
  list,
  returning,
  jobs,
  children,
  tree,
  events,
  listSchedules,
  setSchedule,
  deleteSchedule,
  redrive,
  history,
  replay,
  eraseHistory,
  eraseStep,
  duplicates,
  findJob,
  findJobs,
  isDuplicate,
  find,
  trace,
} as const;

export type OperationName = keyof typeof OPERATIONS;
type Run<Name extends OperationName> = (typeof OPERATIONS)[Name]['run'];
/** As an argument list, which is empty for an operation without input. */
export type InputOf<Name extends OperationName> = Parameters<Run<Name>>[1] extends undefined
  ? []
  : [input: Parameters<Run<Name>>[1]];
export type OutputOf<Name extends OperationName> = Extract<Awaited<ReturnType<Run<Name>>>, { kind: 'ok' }>['value'];
