/**
 * Callers send, look up, cancel and resend jobs under their own ids, on a growing queue. Workers postpone and reject them.
 *
 *   J7  a job id names at most one unfinished job, and is free once that job has ended
 *   J8  a postponed job waits for its delay, and uses no attempt
 */
import type { Queue } from '../../../src/client/api/jobs/queue-types.ts';
import { AdminClient, ClientError, JobError } from '../../../src/client/index.ts';
import type { QueueMessage } from '../../../src/client/index.ts';
import { checked } from '../../activity.ts';
import { SLACK_MS } from '../ledger/fates.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import { checkRefusal, createQueue } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

/** No clock fault ends it. */
const FOR_EVER_MS = 1000 * 86_400_000;
const POSTPONE_MS = 300;
const RESULT_WAIT_MS = 3000;

class Run {
  readonly #context: ScenarioContext;
  /** By job id, the message that holds it, or null. An id leaves this map for good when a call on it fails. */
  readonly #holders = new Map<string, string | null>();
  /** By message id, until its next delivery. */
  readonly #postponed = new Map<
    string,
    { readonly at: number; readonly attempts: number; readonly confirmed: Promise<unknown> }
  >();

  constructor(context: ScenarioContext) {
    this.#context = context;
  }

  async call(user: User): Promise<void> {
    const queue = await this.#queue(user);
    const ids = ['x', 'y'].map((name) => ({ name, failures: 0 }));
    while (this.#context.isBusy()) {
      for (const id of ids) {
        const [jobId, startedAt] = [`${user.name}-${id.name}${id.failures}`, this.#context.ledger.now()];
        const holder = await orClientError(this.#step(user, queue, jobId));
        if (holder instanceof ClientError) {
          checkRefusal(this.#context, startedAt, `a call on ${jobId} failed (${holder.message})`);
          this.#holders.delete(jobId);
          id.failures += 1;
        } else this.#holders.set(jobId, holder);
      }
      await user.pause(150);
    }
  }

  async work(user: User): Promise<void> {
    for (;;) {
      const queue = await this.#queue(user);
      await orClientError(queue.work((job) => this.#handle(user, job), { concurrency: 4 }).done);
      await user.pause(200);
    }
  }

  async check(user: User): Promise<void> {
    const queue = await this.#queue(user);
    const delayed = await insist(this.#context, user, () => queue.peek({ state: 'delayed', max: 1000 }));
    const parked = delayed.filter((job) => job.text() === 'parked');
    for (const jobId of new Set([...this.#holders.keys(), ...parked.map((job) => job.jobId ?? '')])) {
      const found = parked.filter((job) => job.jobId === jobId).map(({ id }) => id);
      const expected = this.#holders.get(jobId);
      this.#checked('J7');
      if (found.length > 1 || (expected !== undefined && expected !== (found[0] ?? null)))
        this.#report('J7', `the jobs of ${jobId} are [${found.join(', ')}], and its holder is ${expected}`);
    }
  }

  /** Resolves to the holder of the id afterwards. */
  async #step(user: User, queue: Queue, jobId: string): Promise<string | null> {
    const holder = this.#holders.get(jobId) ?? null;
    const runs = holder === null && user.oneIn(2);
    const sent = await Promise.all(
      Array.from({ length: runs ? 1 : user.pick(1, 3) }, () =>
        queue.send(runs ? 'run' : 'parked', { jobId, key: `k${user.random.below(8)}`, delay: runs ? 0 : FOR_EVER_MS }),
      ),
    );
    if (sent.some(({ id }) => id === null)) throw new ClientError('timeout', 'the position was forgotten');
    const found = (await queue.get({ jobId }))?.id ?? null;
    const added = sent.filter(({ duplicate }) => duplicate === false).length;
    if (added !== Number(holder === null) || (holder ?? found) !== found || sent.some(({ id }) => id !== found))
      this.#report('J7', `${jobId} was held by ${holder}, was sent as ${JSON.stringify(sent)}, and names ${found}`);
    this.#context.ledger.progress += 1;
    if (runs) await this.#checkResult(queue, jobId, found);
    else if (user.oneIn(2)) return found;
    else await queue.cancel({ jobId });
    return null;
  }

  async #checkResult(queue: Queue, jobId: string, id: string | null): Promise<void> {
    const result = await queue.result({ jobId }, { timeout: RESULT_WAIT_MS }).catch((error: unknown) => {
      if (error instanceof JobError) return error.id;
      throw error;
    });
    if (result !== id) this.#report('J7', `${jobId} is ${id}, but has the outcome of ${String(result)}`);
  }

  async #handle(user: User, job: QueueMessage): Promise<string> {
    const { ledger, health } = this.#context;
    const [{ id, attempts }, at] = [job, ledger.now()];
    const earlier = this.#postponed.get(id);
    this.#postponed.delete(id);
    // Under faults, a delivery may be lost or overtaken.
    if (earlier !== undefined && (await earlier.confirmed) === true) {
      this.#checked('J8');
      if (attempts >= earlier.attempts && at + SLACK_MS < earlier.at + POSTPONE_MS && !health.clocksMoved)
        this.#report('J8', `${id} was postponed by ${POSTPONE_MS} ms, and came back after ${at - earlier.at} ms`);
      if (attempts !== earlier.attempts && health.isCalm(earlier.at, at))
        this.#report('J8', `${id} was postponed in attempt ${earlier.attempts}, and came back in attempt ${attempts}`);
    }
    if (earlier === undefined && user.oneIn(2))
      this.#postponed.set(id, { at, attempts, confirmed: orClientError(job.postpone(POSTPONE_MS)) });
    else if (user.oneIn(4)) await job.reject();
    return id;
  }

  #queue(user: User): Promise<Queue> {
    const { client } = connectNatively(this.#context, user);
    return insist(this.#context, user, () => client.queue(this.#context.name));
  }

  /** A power loss without fsync may take a job and leave its id, or the reverse. */
  #checked(invariant: 'J7' | 'J8'): void {
    if (!this.#context.health.mayBeUnsynced(0, Infinity)) checked(invariant);
  }

  #report(invariant: 'J7' | 'J8', text: string): void {
    if (!this.#context.health.mayBeUnsynced(0, Infinity)) this.#context.ledger.report(invariant, text);
  }
}

export const jobIds: Scenario = {
  protocols: [],
  async start(context) {
    const { name, random } = context;
    const partitions = 1 + random.below(3);
    await createQueue(context, name, { 'queue.results.ms': FOR_EVER_MS, 'queue.lock.ms': 2000 }, partitions);
    const run = new Run(context);
    context.spawn('worker', (user) => run.work(user));
    context.task('grower', async (user) => {
      await user.pause(1500);
      await orClientError(new AdminClient(connectNatively(context, user).kafka).createPartitions(name, partitions + 1));
    });
    context.task('checker', async (user) => {
      await Promise.all(['a', 'b', 'c'].map((each) => run.call(context.user(each))));
      await run.check(user);
    });
  },
};
