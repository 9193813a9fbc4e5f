/** The owner of the ids is not told when a job finishes. It asks the job's partition when it needs to know. */

/** The append time tells a job from another message that got its offset after an unclean election. */
export interface JobPlace {
  readonly partition: number;
  readonly offset: number;
  readonly time: number;
}

/** `finished`: its outcome is kept, or it is being dead-lettered. `gone`: nothing is left of it. `lost`: the log never had it. */
export type JobStage = 'undecided' | 'unfinished' | 'finished' | 'gone' | 'lost';

/** Asks about jobs of one partition. Null if the call failed. */
export type JobProbe = (partition: number, jobs: readonly JobPlace[]) => Promise<readonly JobStage[] | null>;

/** A claim of a job id whose current row names another message. */
export interface Conflict {
  readonly claimant: JobPlace;
  readonly holder: JobPlace;
}

/** The resolved conflicts of one claim call, by the claimant's offset. */
export type Resolutions = Map<number, { readonly holder: JobPlace; readonly isFree: boolean }>;

export const placeOf = ({ partition, offset, time }: JobPlace): JobPlace => ({ partition, offset, time });

/** The jobs that are in one of these stages. Null if a partition did not respond. */
export async function jobsIn(
  probe: JobProbe,
  jobs: readonly JobPlace[],
  stages: readonly JobStage[],
): Promise<ReadonlySet<JobPlace> | null> {
  const byPartition = new Map<number, JobPlace[]>();
  for (const job of jobs)
    if (byPartition.get(job.partition)?.push(job) === undefined) byPartition.set(job.partition, [job]);
  const found = await Promise.all(
    [...byPartition].map(async ([partition, asked]) => {
      const answers = await probe(partition, asked.map(placeOf));
      return answers && asked.filter((_job, at) => stages.includes(answers[at] ?? 'unfinished'));
    }),
  );
  return found.includes(null) ? null : new Set(found.flatMap((each) => each ?? []));
}

/** Adds to `resolutions`. False if a partition did not respond. */
export async function resolveConflicts(
  probe: JobProbe,
  conflicts: readonly Conflict[],
  resolutions: Resolutions,
): Promise<boolean> {
  const ended = await jobsIn(
    probe,
    conflicts.map(({ holder }) => holder),
    ['finished', 'gone', 'lost'],
  );
  if (ended === null) return false;
  // A call from another partition may be a late repeat. Its message, dropped since, must not hide the holder's result.
  const remote = conflicts.flatMap(({ claimant, holder }) =>
    ended.has(holder) && claimant.partition !== 0 ? claimant : [],
  );
  const dropped = await jobsIn(probe, remote, ['finished', 'gone']);
  if (dropped === null) return false;
  for (const { claimant, holder } of conflicts)
    resolutions.set(claimant.offset, { holder, isFree: ended.has(holder) && !dropped.has(claimant) });
  return true;
}
