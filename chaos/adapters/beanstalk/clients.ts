/** beanstalkd's producer and worker. Jobs have no headers. */
import { BeanstalkClient, putCommand } from '../../wire/index.ts';
import type { BeanstalkResponse } from '../../wire/index.ts';
import type { TrackedConsumer, TrackedDelivery } from '../ledger/index.ts';
import { checkRefusal, compose, reconnecting, sendInRounds, track } from '../programs/index.ts';
import type { Connector, SendPlan, Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

export const BEANSTALK: Connector<BeanstalkClient> = [() => new BeanstalkClient(), 'beanstalk'];

export interface Tube {
  readonly source: Source;
  /** The time to run of its jobs, in whole seconds. */
  readonly lockMs: number;
  /** An operator kicks buried jobs. */
  readonly buries?: boolean;
}

interface Job {
  readonly id: string;
  readonly tube: Tube;
  readonly delivery: TrackedDelivery;
}

const THINK_MS = 20;
/** A worker outlasts only a time to run below this. */
const SHORT_MS = 2000;
const MARGIN_MS = 100;
const SUCCESS = ['DELETED', 'RELEASED', 'BURIED', 'TOUCHED'];

export function produceOverBeanstalk(
  context: ScenarioContext,
  user: User,
  plan: SendPlan,
  lockMs: number,
): Promise<void> {
  const put = (client: BeanstalkClient): Promise<void> => {
    const outgoing = compose(context, user, plan, { withoutHeaders: true });
    const { body, delayMs } = outgoing.message;
    const options = { priority: user.pick(1024, 1024, 0, 5000), delay: Math.ceil(delayMs / 1000), ttr: lockMs / 1000 };
    const response = client.request(putCommand(body.toString(), options));
    return track(
      [outgoing],
      response.then(({ status }) => (status === 'INSERTED' ? null : status)),
    );
  };
  const round = async (client: BeanstalkClient): Promise<void> =>
    void (await Promise.all(Array.from({ length: user.pick(1, 2, 4) }, () => put(client))));
  return sendInRounds(context, user, BEANSTALK, plan, round, (client) => client.request(`use ${plan.topic}`));
}

export function consumeOverBeanstalk(context: ScenarioContext, user: User, tubes: readonly Tube[]): Promise<void> {
  return reconnecting(context, user, BEANSTALK, (client) => new Worker(context, user, client, tubes).run());
}

/** Holds up to three jobs. It deletes, releases, buries and touches them, outlasts their time to run, and leaves with them. */
class Worker {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #client: BeanstalkClient;
  readonly #tubes: readonly Tube[];
  readonly #consumers: TrackedConsumer[] = [];
  readonly #held: Job[] = [];

  constructor(context: ScenarioContext, user: User, client: BeanstalkClient, tubes: readonly Tube[]) {
    [this.#context, this.#user, this.#client, this.#tubes] = [context, user, client, tubes];
    client.onClose = () => this.#consumers.forEach((consumer) => consumer.close());
  }

  async run(): Promise<void> {
    const [user, client] = [this.#user, this.#client];
    for (const { source } of this.#tubes) await client.request(`watch ${source.topic}`);
    await client.request('ignore default');
    const capacity = user.pick(1, 1, 3);
    for (;;) {
      if ((await this.#reserve()) && this.#held.length < capacity) continue;
      await user.pause(THINK_MS);
      if (this.#context.isBusy() && user.oneIn(12)) return;
      await Promise.all(this.#held.splice(0).map((job) => this.#finish(job)));
    }
  }

  /** Resolves to whether it got a job. */
  async #reserve(): Promise<boolean> {
    const { ledger } = this.#context;
    const since = ledger.now();
    const waiting = this.#tubes.map((tube) => ({
      tube,
      consumer: tube.source.queue.consumer(this.#user.name, { lockMs: tube.lockMs }),
    }));
    this.#consumers.push(...waiting.map(({ consumer }) => consumer));
    const command =
      this.#held.length > 0 ? 'reserve-with-timeout 0' : this.#user.pick('reserve', 'reserve-with-timeout 1');
    const { status, words, body } = await this.#client.request(command);
    const bytes = Buffer.from(body ?? '');
    const queue = ledger.find(bytes)?.routes[0]?.queue;
    const served = body === null ? undefined : (waiting.find(({ tube }) => tube.source.queue === queue) ?? waiting[0]);
    for (const each of waiting) if (each !== served) each.consumer.close();
    if (served === undefined) {
      if (status === 'TIMED_OUT' || status === 'DEADLINE_SOON') return false;
      checkRefusal(this.#context, since, `reserve of ${this.#user.name} got ${status}`);
      return false;
    }
    const delivery = served.tube.source.received(served.consumer, bytes);
    if (delivery !== null) this.#held.push({ id: words[0] ?? '', tube: served.tube, delivery });
    return true;
  }

  async #finish(job: Job): Promise<void> {
    const [user, { ledger }] = [this.#user, this.#context];
    const { id, tube, delivery } = job;
    const { source } = tube;
    let lockedAt = delivery.at;
    if (tube.lockMs <= SHORT_MS && source.misbehaves(user, 10)) {
      await user.sleep(0.6 * tube.lockMs);
      const touchedAt = ledger.now();
      if (user.oneIn(4)) return;
      if (this.#succeeded(job, lockedAt, await this.#client.request(`touch ${id}`))) lockedAt = touchedAt;
      await user.sleep(0.6 * tube.lockMs);
    }
    const sentAt = ledger.now();
    const action = source.drawAction(user);
    const buries = action !== 'ack' && tube.buries === true && user.oneIn(2);
    const delay = action !== 'ack' && !buries && user.oneIn(3) ? 1 : 0;
    const command = action === 'ack' ? `delete ${id}` : buries ? `bury ${id} 1024` : `release ${id} 1024 ${delay}`;
    // A buried job is still owed, because the operator kicks it.
    const settlement = delivery.settle(action === 'ack' ? 'ack' : 'requeue');
    if (!this.#succeeded(job, lockedAt, await this.#client.request(command))) return;
    settlement.committed();
    if (buries) source.withhold(delivery.message, sentAt, Infinity, 'a bury');
    if (delay > 0) source.withhold(delivery.message, sentAt, 1000 * delay, 'a release with a delay');
  }

  #succeeded({ tube, delivery }: Job, lockedAt: number, { status }: BeanstalkResponse): boolean {
    if (SUCCESS.includes(status)) return true;
    if (this.#context.ledger.now() + MARGIN_MS < lockedAt + tube.lockMs)
      checkRefusal(this.#context, delivery.at, `${this.#user.name} got ${status} for ${delivery.message.id}`);
    return false;
  }
}
