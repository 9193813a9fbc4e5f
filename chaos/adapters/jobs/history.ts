/**
 * Rounds of: send, acknowledge or purge, then replay or erase. Replays compete, and their clients crash.
 *
 *   J5  a finished message comes back with its content, once and to its own group; a waiting or erased one never does
 */
import type { Receiver, Sender } from '../../../src/client/api/jobs/queue-types.ts';
import { ClientError } from '../../../src/client/index.ts';
import type { Client, Message } from '../../../src/client/index.ts';
import { REPLAY_HEADER } from '../../../src/message/index.ts';
import { checked } from '../../activity.ts';
import { connectNatively, insist, orClientError } from '../native/clients.ts';
import { createQueue } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

const EVERYTHING = { from: 0 };
const FAR = 'far';
const LOCK_MS = 1500;

const nameOf = (message: Message): string => message.text().trim();

class HistoryRounds {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #open: (client: Client) => Promise<Receiver>;
  readonly #sender: Sender;
  readonly #queue: Receiver;
  /** By message id. */
  readonly #names = new Map<string, string>();
  /** By the id of the original. */
  readonly #copies = new Map<string, string>();
  /** Since the last erase. */
  readonly #ackedCopies = new Set<string>();
  /** Names. */
  readonly #erased = new Set<string>();
  readonly #erasedIds = new Set<string>();
  /** Confirmed, and to be delivered after the next replay. */
  #owed = new Set<string>();
  #sent = 0;
  #farSent = 0;
  /** An erase that met a fault may still be on its way. */
  #mayBeErased = false;

  constructor(
    context: ScenarioContext,
    user: User,
    open: (client: Client) => Promise<Receiver>,
    sender: Sender,
    queue: Receiver,
  ) {
    this.#context = context;
    this.#user = user;
    this.#open = open;
    this.#sender = sender;
    this.#queue = queue;
  }

  async round(mayErase: boolean): Promise<void> {
    const user = this.#user;
    const since = this.#context.ledger.now();
    await Promise.all(Array.from({ length: user.pick(1, 5, 20) }, () => this.#send()));
    if (user.oneIn(3)) {
      this.#farSent += 1;
      await orClientError(this.#sender.send(FAR, { delay: '300d' }));
    }
    if (user.oneIn(2)) await this.#consume();
    if (mayErase && user.oneIn(4)) return this.#erase();
    await this.#insist(() => this.#queue.purge());
    // Time for reclaim, and for faults.
    await user.pause(400);
    await this.#checkListing(since);
    await this.#replayAll();
  }

  async #send(): Promise<void> {
    const name = `m${(this.#sent += 1)}`;
    const sent = await orClientError(this.#sender.send(name.padEnd(this.#context.bytes)));
    if (sent instanceof ClientError) return;
    this.#owed.add(name);
    if (sent.id !== null) this.#names.set(sent.id, name);
  }

  /** Acknowledges what is ready, and resolves to the names. */
  async #consume(): Promise<readonly string[]> {
    const { now } = this.#context.ledger;
    const since = now();
    const messages = await this.#insist(() => this.#queue.receive({ max: 100, wait: 100, lock: LOCK_MS }));
    const acknowledge = async (message: (typeof messages)[number]): Promise<void> => {
      this.#see(message);
      if (nameOf(message) === FAR) this.#report(`${message.id} was delivered, but its delay has not passed`);
      if (this.#erased.has(nameOf(message)))
        this.#report(`${message.id} (${nameOf(message)}) was delivered after it was erased`);
      // After its lock has expired, a late purge may have finished it instead.
      const isAcked = (await orClientError(message.ack())) === true && now() - since < LOCK_MS / 2;
      if (isAcked && REPLAY_HEADER in message.headers) this.#ackedCopies.add(message.id);
    };
    await Promise.all(messages.map(acknowledge));
    return messages.map(nameOf);
  }

  #see(message: Message): void {
    const { id, topic, partition, headers } = message;
    const original = REPLAY_HEADER in headers ? `${topic}:${partition}:${headers[REPLAY_HEADER]}` : id;
    const name = this.#names.get(original) ?? nameOf(message);
    if (!this.#context.health.mayBeUnsynced(0, Infinity)) checked('J5');
    if (name !== nameOf(message)) this.#report(`${id} holds ${nameOf(message)}, but ${original} was sent as ${name}`);
    this.#names.set(id, name);
    if (original === id) return;
    const earlier = this.#copies.get(original) ?? id;
    if (earlier !== id) this.#report(`${original} was replayed as ${earlier} and again as ${id}`);
    if (this.#ackedCopies.has(original))
      this.#report(`${id} replays ${original}, a replayed message that was acknowledged`);
    this.#copies.set(original, id);
  }

  /** A deposed leader may list an old state, so completeness is checked only without faults. */
  async #checkListing(since: number): Promise<void> {
    const { health, ledger } = this.#context;
    const listed = await this.#insist(() => this.#queue.history({ max: 10_000 }));
    if (!health.isCalm(since, ledger.now())) return;
    for (const message of listed) this.#see(message);
    const names = new Set(listed.map(nameOf));
    const erased = listed.find(({ id }) => this.#erasedIds.has(id));
    if (erased !== undefined) this.#report(`the history lists ${erased.id}, which was erased`);
    const missing = [...this.#owed].find((name) => !names.has(name));
    const { ready, acquired } = await this.#insist(() => this.#queue.counts());
    if (missing !== undefined && ready + acquired === 0 && !this.#mayBeErased && health.isCalm(since, ledger.now()))
      this.#report(`the history does not list ${missing}, which is finished`);
  }

  async #replayAll(): Promise<void> {
    const { health, ledger } = this.#context;
    const crashed = this.#user.oneIn(2) ? this.#replayAndCrash() : null;
    while (this.#owed.size > 0) {
      const since = ledger.now();
      const before = await this.#insist(() => this.#queue.counts());
      const { replayed, skipped } = await this.#insist(() => this.#queue.replay(EVERYTHING));
      if (skipped < this.#ackedCopies.size && !this.#mayBeErased)
        this.#report(
          `the history has ${skipped} of the ${this.#ackedCopies.size} replayed messages that were acknowledged`,
        );
      await crashed;
      const names = await this.#consume();
      for (const name of names) this.#owed.delete(name);
      const { ready, acquired, delayed } = await this.#insist(() => this.#queue.counts());
      if (!health.isCalm(since, ledger.now())) continue;
      if (delayed > this.#farSent)
        this.#report(`${delayed} messages are delayed, but ${this.#farSent} were sent with a delay`);
      if (before.ready + before.acquired + replayed + names.length + ready + acquired > 0) continue;
      if (!this.#mayBeErased) this.#report(`a replay does not bring back ${[...this.#owed].join(', ')}`);
      this.#owed.clear();
    }
  }

  async #replayAndCrash(): Promise<void> {
    const { client, kafka } = connectNatively(this.#context, this.#user);
    const queue = await this.#insist(() => this.#open(client));
    const replayed = orClientError(queue.replay(EVERYTHING));
    await Promise.race([replayed, this.#user.pause(10)]);
    kafka.close();
    await replayed;
  }

  /** A message that a worker holds meanwhile must survive. */
  async #erase(): Promise<void> {
    const { health, ledger } = this.#context;
    const [held] = await this.#insist(() => this.#queue.receive({ lock: 4 * LOCK_MS }));
    const finished = await this.#insist(() => this.#queue.history({ max: 10_000 }));
    const since = ledger.now();
    // It is refused while a fault keeps the log start from moving.
    await this.#insist(() => this.#queue.purge({ eraseHistory: true }));
    this.#mayBeErased ||= !health.isCalm(since, ledger.now());
    const survives = held !== undefined && (await orClientError(held.retry({ delay: 0 }))) === true;
    // Under faults, an earlier replay may have left a copy that is locked for a lost response, and so was not purged.
    const isExact = health.isCalm(0, ledger.now());
    const gone = isExact ? [...this.#owed, ...finished.map(nameOf)] : [];
    for (const name of gone) if (name !== FAR && name !== (held && nameOf(held))) this.#erased.add(name);
    for (const { id } of finished) this.#erasedIds.add(id);
    this.#ackedCopies.clear();
    this.#owed = new Set(survives && !(REPLAY_HEADER in held.headers) ? [nameOf(held)] : []);
  }

  #insist<Result>(call: () => Promise<Result>): Promise<Result> {
    return insist(this.#context, this.#user, call);
  }

  #report(text: string): void {
    const { health, ledger } = this.#context;
    if (!health.mayBeUnsynced(0, Infinity)) ledger.report('J5', text);
  }
}

/** Another group of the topic must not get the copies. */
async function standBy(context: ScenarioContext, user: User): Promise<void> {
  const { client } = connectNatively(context, user);
  const subscription = await insist(context, user, async () => (await client.fanout(context.name)).subscribe('other'));
  subscription.work(({ id, headers }) => {
    if (REPLAY_HEADER in headers)
      context.ledger.report('J5', `${id} was replayed for one group, but delivered to another`);
  });
}

export const jobHistory: Scenario = {
  protocols: [],
  async start(context) {
    const { name, random } = context;
    const [hasGroups, erases] = [random.below(3) === 0, random.below(2) === 0];
    const configs = { 'queue.history': '300d', 'queue.mode': hasGroups ? 'subscriptions' : 'queue' };
    await createQueue(context, name, configs, 1 + random.below(2));
    const open = async (client: Client): Promise<Receiver> =>
      hasGroups ? (await client.fanout(name)).subscribe('own') : client.queue(name);
    if (hasGroups) context.spawn('other', (user) => standBy(context, user));
    context.task('operator', async (user) => {
      const { client, kafka } = connectNatively(context, user);
      const sender = await insist<Sender>(context, user, () => client[hasGroups ? 'fanout' : 'queue'](name));
      const rounds = new HistoryRounds(context, user, open, sender, await insist(context, user, () => open(client)));
      while (context.isBusy()) await rounds.round(erases);
      kafka.close();
    });
  },
};
