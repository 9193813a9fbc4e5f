/**
 * A client that loses responses to its commits. It passes a job id from step to step, and makes deposits, which have no ack.
 *
 *   J7   a commit's ack frees the job id for its send, and a lookup after the commit finds the new job
 *   A11  a commit that is repeated takes effect once
 */
import type { Queue } from '../../../src/client/api/jobs/queue-types.ts';
import { ClientError } from '../../../src/client/index.ts';
import type { Client } from '../../../src/client/index.ts';
import { CommitError } from '../../../src/client/queue/commit-error.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import { checkRefusal, createQueue } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { losingCommits } from './lost-responses.ts';

const PAUSE_MS = 200;
/** A slower commit may have stopped waiting for its markers. */
const PROMPT_MS = 5000;
const DEPOSITS_MAX = 300;

class Chains {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #client: Client;

  constructor(context: ScenarioContext, user: User) {
    this.#context = context;
    this.#user = user;
    this.#client = connectNatively(
      context,
      user,
      losingCommits(user.ports, () => user.oneIn(3)),
    ).client;
  }

  async passIds(): Promise<void> {
    const queue = await this.#queue('steps');
    for (let chain = 0; this.#context.isBusy(); chain += 1) {
      const since = this.#context.ledger.now();
      const failure = await orClientError(this.#passId(queue, `chain-${chain}`));
      if (failure instanceof ClientError)
        checkRefusal(this.#context, since, `chain-${chain} failed (${failure.message})`);
      await this.#user.pause(PAUSE_MS);
    }
  }

  async deposit(): Promise<void> {
    const [context, user, queue] = [this.#context, this.#user, await this.#queue('deposits')];
    const expected = new Map<string, readonly [min: number, max: number]>();
    while (context.isBusy() && expected.size < DEPOSITS_MAX) {
      const [name, count, since] = [`deposit ${expected.size}`, user.pick(1, 2, 3), context.ledger.now()];
      const committing = this.#client.atomically((tx) => {
        for (let left = count; left > 0; left -= 1) tx.send(queue, name, user.oneIn(3) ? {} : { key: this.#key() });
        return null;
      });
      const error = await orClientError(committing);
      if (error !== null) checkRefusal(context, since, `${name} failed (${error.message})`);
      const isAborted = error instanceof CommitError && error.outcome === 'aborted';
      const isVisible = error === null && context.ledger.now() - since < PROMPT_MS;
      expected.set(name, [isVisible ? count : 0, isAborted ? 0 : count]);
      await user.pause(PAUSE_MS);
    }
    while (context.isBusy()) await user.sleep(250);
    const stored = await insist(context, user, () => queue.peek({ max: 1000 }));
    for (const [name, [min, max]] of expected) {
      const found = stored.filter((each) => each.text() === name).length;
      if (found < min || found > max) this.#report('A11', `${name} has ${found} messages instead of ${min} to ${max}`);
    }
  }

  /** Gives the chain up if a fault has taken its job. */
  async #passId(queue: Queue, jobId: string): Promise<void> {
    const { ledger, lockMs } = this.#context;
    await queue.send('0', { jobId, key: this.#key() });
    for (let step = 1; this.#context.isBusy(); step += 1) {
      const job = (await queue.receive({ max: 10, wait: 500, lock: lockMs })).find((each) => each.jobId === jobId);
      if (job === undefined) return;
      const since = ledger.now();
      await this.#client.atomically((tx) => {
        tx.send(queue, String(step), { jobId, key: this.#key() });
        tx.ack(job);
      });
      if (ledger.now() - since >= PROMPT_MS) return;
      const found = (await queue.get({ jobId }))?.message?.text();
      if (found !== String(step)) this.#report('J7', `${jobId} names step ${found} after the commit of step ${step}`);
      await this.#user.pause(PAUSE_MS);
    }
  }

  #key(): string {
    return `k${this.#user.random.below(8)}`;
  }

  #queue(kind: string): Promise<Queue> {
    return insist(this.#context, this.#user, () => this.#client.queue(`${this.#context.name}.${kind}`));
  }

  #report(invariant: 'J7' | 'A11', text: string): void {
    if (!this.#context.health.mayBeUnsynced(0, Infinity)) this.#context.ledger.report(invariant, text);
  }
}

export async function startChains(context: ScenarioContext): Promise<void> {
  await Promise.all(['steps', 'deposits'].map((kind) => createQueue(context, `${context.name}.${kind}`, {}, 2)));
  context.task('chains', (user) => new Chains(context, user).passIds());
  context.task('depositor', (user) => new Chains(context, user).deposit());
}
