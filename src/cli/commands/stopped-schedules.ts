/** Names the schedules that stop because their author loses the right to send. */
import { ClientError, QueueAdmin, ScheduleAdmin } from '../../client/index.ts';
import type { ScheduleAuthor } from '../../message/index.ts';
import type { CliContext } from '../context.ts';
import { printable } from '../output.ts';

const QUEUES_AT_ONCE = 32;

export interface AuthoredSchedule {
  readonly topic: string;
  readonly name: string;
  readonly author: ScheduleAuthor;
}

interface Change {
  readonly isDryRun?: boolean;
  readonly concerns: (topic: string) => boolean;
  /** Picks those that stop. It is not called if there are no schedules. */
  readonly stops: (schedules: readonly AuthoredSchedule[]) => Promise<readonly AuthoredSchedule[]>;
}

/** The change is made already, so a failure here is only reported. */
async function orNote<Item>(
  context: CliContext,
  what: string,
  work: Promise<readonly Item[]>,
): Promise<readonly Item[]> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    context.note(
      printable(`flotilla: warning: cannot check ${what}: ${error.message}; see \`flotilla schedule list\``),
    );
    return [];
  }
}

export async function noteStoppedSchedules(context: CliContext, { isDryRun, concerns, stops }: Change): Promise<void> {
  const { kafka } = context.access;
  const queues = await orNote(context, 'which schedules stop', new QueueAdmin(kafka).list({ counts: false }));
  const topics = queues.map(({ name }) => name).filter((name) => !name.startsWith('__') && concerns(name));
  const schedulesOf = async (topic: string): Promise<readonly AuthoredSchedule[]> => {
    const found = await orNote(context, `the schedules of ${topic}`, new ScheduleAdmin(kafka).authors(topic));
    return found.map((each) => ({ topic, ...each }));
  };
  const all: AuthoredSchedule[] = [];
  while (topics.length > 0) all.push(...(await Promise.all(topics.splice(0, QUEUES_AT_ONCE).map(schedulesOf))).flat());
  const stopped = all.length === 0 ? [] : await orNote(context, 'which schedules stop', stops(all));
  const verb = isDryRun === true ? 'would stop' : 'stops';
  for (const { topic, name, author } of stopped)
    context.note(
      printable(`flotilla: warning: schedule ${name} of ${topic} ${verb}, because ${author.principal} set it`),
    );
  if (stopped.length > 0) context.note('to keep a schedule running, set it again as a user who may send');
}
