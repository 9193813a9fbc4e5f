/** Finds consumer groups that have an old backlog and commit no progress while they are observed. */
import { groupLag } from '../client/index.ts';
import type { GroupAdmin, PartitionLag } from '../client/index.ts';
import { describeNames } from '../cluster/memory/index.ts';
import { counted, unchecked } from './finding.ts';
import type { Finding } from './finding.ts';
import type { OperationContext } from './operation-context.ts';

export interface CheckContext {
  readonly access: OperationContext['access'] & { readonly groups: GroupAdmin };
  /** The result, or why the request failed. */
  attempt<T>(request: Promise<T>): Promise<T | Error>;
  note(text: string): void;
}

/** In seconds. */
export interface StuckLimits {
  readonly stuckAfter: number;
  readonly observe: number;
}

/** `topic copy` saves its progress in such a group. Nobody is expected to consume the rest. */
export const COPY_GROUP_PREFIX = 'flotilla-copy.';

const CONCURRENT_GROUPS = 8;
/** Of each kind of finding. A client that leaks groups leaves thousands of stuck ones. */
const GROUPS_SHOWN = 10;

function warning(message: string, fix: string): Finding {
  return { check: 'consumers', severity: 'warning', node: null, message, fix };
}

/** Null unless a commit is beyond the end of its log. The commits must have been read before the ends. */
export function describeCommitsAhead(
  group: string,
  lags: readonly PartitionLag[],
): { readonly message: string; readonly fix: string } | null {
  const ahead = lags.filter(({ offset, end }) => offset !== null && end !== null && offset > end);
  const [first] = ahead;
  if (first === undefined) return null;
  const { topic, partition, offset, end } = first;
  return {
    message:
      `group ${group} has committed beyond the end of ${counted(ahead.length, 'partition')}, and may skip new records; ` +
      `${topic}-${partition} ends at ${end}, and the commit is ${offset}`,
    fix: 'unless a mirror is still copying the records, stop its consumers and move it with `flotilla group seek`',
  };
}

async function backlogOf({ access }: CheckContext, group: string, stuckAfter: number) {
  const description = await access.groups.describe(group);
  const lags = await groupLag(access.kafka, description, { timeoutMs: access.leaderTimeoutMs });
  const old = lags.filter(({ lagSeconds }) => (lagSeconds ?? 0) > stuckAfter);
  const ahead = describeCommitsAhead(group, lags);
  return { ...description, old, ahead, unavailable: lags.filter(({ end }) => end === null).length };
}

type Backlog = Awaited<ReturnType<typeof backlogOf>>;

async function checkProgress(
  context: CheckContext,
  { group, state, members, old }: Backlog,
): Promise<readonly Finding[]> {
  const commits = await context.attempt(context.access.groups.offsets(group));
  if (commits instanceof Error) return [unchecked('consumers', `group ${group}`, commits.message)];
  const current = new Map(commits.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]));
  const stuck = old.filter(({ topic, partition, offset }) => (current.get(`${topic}-${partition}`) ?? null) === offset);
  const [worst] = stuck.toSorted((left, right) => (right.lagSeconds ?? 0) - (left.lagSeconds ?? 0));
  if (worst === undefined) return [];
  const { topic, partition, offset, lag, lagSeconds, member } = worst;
  const message =
    `group ${group} is stuck on ${counted(stuck.length, 'partition')}; ` +
    `${topic}-${partition} is ${counted(lag ?? 0, 'record')} and ${Math.round(lagSeconds ?? 0)} s behind`;
  if (members.length === 0)
    return [warning(message, 'start its consumers, or remove the group with `flotilla group delete`')];
  if (state !== 'Stable') return [warning(message, 'find out why it is rebalancing with `flotilla explain group`')];
  if (member === null)
    return [warning(message, `subscribe a consumer to ${topic}, or delete the group's offsets for it`)];
  const next = `flotilla consume ${topic} -p ${partition} --from ${offset ?? 'beginning'} -n 1`;
  return [
    warning(
      message,
      `check the log of ${member} and its next record (\`${next}\`); skip a bad record with \`flotilla group seek\``,
    ),
  ];
}

/** The findings of the first groups, and one that counts the others. */
function summarised(byGroup: ReadonlyMap<string, Finding>, state: string): readonly Finding[] {
  const findings = [...byGroup.values()];
  const next = findings[GROUPS_SHOWN];
  if (next === undefined || findings.length === GROUPS_SHOWN + 1) return findings;
  const others = [...byGroup.keys()].slice(GROUPS_SHOWN);
  const message = `${state}: ${describeNames(others.length, 'more groups', others)}`;
  const fix = 'list them with `flotilla group list`, and remove unused ones with `flotilla group delete`';
  return [...findings.slice(0, GROUPS_SHOWN), { ...next, message, fix }];
}

export async function checkConsumers(
  context: CheckContext,
  { stuckAfter, observe }: StuckLimits,
): Promise<readonly Finding[]> {
  const groups = await context.attempt(context.access.groups.list());
  if (groups instanceof Error) return [unchecked('consumers', 'consumer groups', groups.message)];
  const [ahead, unknown, stuck] = [new Map<string, Finding>(), new Map<string, Finding>(), new Map<string, Finding>()];
  const backlogs: Backlog[] = [];
  const queue = groups.filter(({ group }) => !group.startsWith(COPY_GROUP_PREFIX)).values();
  const worker = async (): Promise<void> => {
    for (const { group } of queue) {
      const backlog = await context.attempt(backlogOf(context, group, stuckAfter));
      if (!(backlog instanceof Error) && backlog.ahead !== null)
        ahead.set(group, warning(backlog.ahead.message, backlog.ahead.fix));
      if (backlog instanceof Error) unknown.set(group, unchecked('consumers', `group ${group}`, backlog.message));
      else if (backlog.old.length > 0) backlogs.push(backlog);
      else if (backlog.unavailable > 0)
        unknown.set(
          group,
          unchecked('consumers', `group ${group}`, `${counted(backlog.unavailable, 'partition')} unavailable`),
        );
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_GROUPS }, worker));
  if (backlogs.length > 0) {
    context.note(`observing ${counted(backlogs.length, 'lagging group')} for ${observe} s`);
    await context.access.kafka.sleep(observe * 1000);
  }
  // Groups with members come first: somebody is waiting for those.
  for (const backlog of backlogs.toSorted((a, b) => Number(a.members.length === 0) - Number(b.members.length === 0)))
    for (const finding of await checkProgress(context, backlog)) stuck.set(backlog.group, finding);
  const findings = [
    ...summarised(ahead, 'committed beyond the end'),
    ...summarised(unknown, 'not checked'),
    ...summarised(stuck, 'stuck or lagging'),
  ];
  if (findings.length > 0) return findings;
  return [
    {
      check: 'consumers',
      severity: 'ok',
      node: null,
      message: `${counted(groups.length, 'group')}, none stuck`,
      fix: null,
    },
  ];
}
