/**
 * The state of one beanstalkd client, and what each command does. `BeanstalkConnection` decides when a command may start.
 *
 * Of several jobs that become ready at once, a waiting client gets the most urgent, where beanstalkd gives it the first that it
 * handles. Between tubes, equal priorities go by age in milliseconds, on the clock of each tube's leader.
 */
import { isTransient } from '../../cluster/metadata/index.ts';
import { DEFAULT_PRIORITY, DURATION_MAX_MS, optionHeaders } from '../../message/index.ts';
import type { Operations } from '../../queue/operations/index.ts';
import { queueError, topicOfQueueName } from '../../queue/service/index.ts';
import type { NewMessage, PeekedMessage, QueueError, Queues, Result } from '../../queue/service/index.ts';
import type { ClientConnection, UnconfirmedSends } from '../../server/index.ts';
import type { Command, CommandOf } from './command-reader.ts';
import { jobId } from './job-ids.ts';
import type { JobPlace } from './job-ids.ts';
import { Put } from './put.ts';
import { Reservations } from './reservations.ts';
import { NOT_FOUND, notFoundOr, withBody, yamlList } from './responses.ts';
import type { Response } from './responses.ts';
import { DEFAULT_TUBE } from './server-state.ts';
import type { ClientState, ServerState, Tubes } from './server-state.ts';
import { jobStats, listTubes, serverStats, tubeStats } from './stats.ts';
import { allTubes, countsOf, declareTube, forgetPause, isInUse, notATube, sourceOf } from './tubes.ts';

const WATCHED_MAX = 1000;
/** What a watched tube takes here and in the consumer. */
const WATCH_BYTES = 1024;
const METADATA_LAG_MS = 5000;
const DELAY_TOO_LONG = queueError('invalid', `delay must be at most ${DURATION_MAX_MS / 1000} seconds`);

type Executable = Exclude<Command, { readonly name: 'quit' | 'refused' }>;
type Outcome = Response | Promise<Response>;
type Handlers = { readonly [Name in Executable['name']]: (command: CommandOf<Name>) => Outcome };

export class Session {
  readonly reservations: Reservations;
  readonly #server: ServerState;
  readonly #queues: Queues;
  readonly #operations: Operations;
  readonly #connection: ClientConnection;
  readonly #sends: UnconfirmedSends;
  readonly #client: ClientState = {
    used: DEFAULT_TUBE,
    watched: new Set([DEFAULT_TUBE]),
    isProducer: false,
    isWorker: false,
    isWaiting: false,
  };
  #usedTopic = DEFAULT_TUBE;
  /** Pipelined puts share it, which keeps their order. */
  #declaring: Promise<Result<number>> | null = null;
  /** Most producers send the same arguments with every job. */
  #lastPut: (Pick<CommandOf<'put'>, 'priority' | 'seconds' | 'ttr'> & Required<Pick<NewMessage, 'headers'>>) | null =
    null;

  constructor(
    server: ServerState,
    queues: Queues,
    operations: Operations,
    connection: ClientConnection,
    sends: UnconfirmedSends,
  ) {
    this.#sends = sends;
    this.#server = server;
    this.#connection = connection;
    this.#queues = queues;
    this.#operations = operations;
    this.reservations = new Reservations(server, queues, this.#client);
    server.clients.add(this.#client);
    server.totalConnections += 1;
    connection.retain(WATCH_BYTES);
  }

  /** Whether the command keeps its order among others of its kind without waiting for their responses. */
  isPipelined(command: Command): boolean {
    if (command.name === 'put') return this.#declaring === null && this.#server.ids.numberOf(this.#usedTopic) !== null;
    return command.name === 'delete' && this.reservations.holds(command.id);
  }

  execute(command: Executable): Outcome {
    const { commandCounts } = this.#server;
    commandCounts.set(command.name, (commandCounts.get(command.name) ?? 0) + 1);
    return (this.#handlers[command.name] as (command: Executable) => Outcome)(command);
  }

  close(isForced: boolean): void {
    this.reservations.close(isForced);
    this.#server.clients.delete(this.#client);
  }

  readonly #handlers: Handlers = {
    put: (command) => this.#put(command),
    use: ({ tube }) => this.#atTube(tube, () => this.#use(tube)),
    reserve: () => this.#reserve(Infinity),
    'reserve-with-timeout': ({ seconds }) => this.#reserve(seconds * 1000),
    'reserve-job': ({ id }) => this.#atJob(id, (place) => this.reservations.reserveJob(place)),
    delete: ({ id }) => this.#delete(id),
    release: ({ id, priority, seconds }) =>
      seconds * 1000 > DURATION_MAX_MS
        ? DELAY_TOO_LONG
        : this.reservations.settle(id, { kind: 'release', priority, delayMs: seconds * 1000 }, 'RELEASED'),
    bury: ({ id, priority }) => this.reservations.settle(id, { kind: 'bury', priority }, 'BURIED'),
    touch: ({ id }) => this.reservations.settle(id, { kind: 'renew' }, 'TOUCHED'),
    watch: ({ tube }) => this.#atTube(tube, () => this.#changeWatchList(tube, 'add')),
    ignore: ({ tube }) => this.#changeWatchList(tube, 'delete'),
    peek: ({ id }) => this.#withJob(id, (job) => withBody(`FOUND ${id}`, job.value)),
    'peek-ready': () => this.#peekNext('ready'),
    'peek-delayed': () => this.#peekNext('delayed'),
    'peek-buried': () => this.#peekNext('buried'),
    kick: ({ bound }) => this.#kick(bound),
    'kick-job': ({ id }) => this.#atJob(id, (place) => this.#kickJob(place)),
    'stats-job': ({ id }) => this.#withJob(id, (job, topic) => jobStats(id, topic, job, this.#server.clock.wallNow())),
    'stats-tube': ({ tube }) => tubeStats(this.#server, this.#operations, tube),
    stats: async () => serverStats(this.#server, await this.#allTubes()),
    'list-tubes': async () => listTubes(this.#server, await this.#allTubes()),
    'list-tube-used': () => `USING ${this.#client.used}`,
    'list-tubes-watched': () => yamlList(this.#client.watched),
    'pause-tube': (command) => this.#pause(command),
  };

  #allTubes(): Promise<Tubes> {
    const { host } = this.#connection.login.caller;
    return this.#server.tubeReads(host, () => allTubes(this.#server, this.#queues, this.#operations));
  }

  #use(tube: string): Response {
    this.#client.used = tube;
    this.#usedTopic = topicOfQueueName(tube);
    return `USING ${tube}`;
  }

  /** For the commands that bring back a tube which has disappeared. */
  #atTube(tube: string, work: () => Outcome): Outcome {
    if (!this.#server.pauses.has(tube) || this.#server.referencedTubes().has(tube)) return work();
    return forgetPause(this.#server, this.#operations, tube).then((result) =>
      result.kind === 'error' ? result : work(),
    );
  }

  async #put(command: CommandOf<'put'>): Promise<Response> {
    this.#client.isProducer = true;
    if (command.seconds * 1000 > DURATION_MAX_MS) return DELAY_TOO_LONG;
    const topic = this.#usedTopic;
    const unconfirmed = new Put(this.#sends, this.#connection);
    const message = {
      value: command.body,
      headers: this.#headersOf(command),
      partition: 0,
      transient: true,
      unconfirmed,
    };
    for (let deletedId: string | null = null; ;) {
      let queue: number | null = deletedId === null ? this.#server.ids.numberOf(topic) : null;
      if (queue === null) {
        const declared: Result<number> = await (this.#declaring ??= this.#declare(topic, deletedId));
        if (declared.kind === 'error') return this.#refusePut(topic, declared);
        queue = declared.value;
      }
      const target = this.#server.node.image().topicsByName.get(topic);
      const first = await this.#queues.publish(topic, message);
      const published = unconfirmed.outcome === null ? first : await unconfirmed.takeOutcome(first);
      if (published.kind === 'ok') return `INSERTED ${jobId(queue, published.value)}`;
      if (published.code !== 'not-found' || target === undefined || !isTransient(target) || target.id === deletedId)
        return this.#refusePut(topic, published);
      // The tube was deleted as unused just before the job arrived.
      deletedId = target.id;
    }
  }

  async #declare(topic: string, deletedId: string | null): Promise<Result<number>> {
    if (deletedId !== null)
      await this.#server.node.untilApplied(({ topicsById }) => !topicsById.has(deletedId), METADATA_LAG_MS);
    const declared = await declareTube(this.#server, this.#queues, topic, true);
    this.#declaring = null;
    return declared;
  }

  /** A topic that a mirror or a restore is writing takes no jobs, like a server in drain mode. */
  #refusePut(topic: string, error: QueueError): Response {
    const isReadOnly = this.#server.node.image().topicsByName.get(topic)?.importing !== undefined;
    return isReadOnly && error.code === 'conflict' ? 'DRAINING' : error;
  }

  #headersOf({ priority, seconds, ttr }: CommandOf<'put'>): NonNullable<NewMessage['headers']> {
    const last = this.#lastPut;
    if (last?.priority === priority && last.seconds === seconds && last.ttr === ttr) return last.headers;
    const headers = optionHeaders({
      lock: Math.min(Math.max(ttr, 1) * 1000, DURATION_MAX_MS),
      ...(priority !== DEFAULT_PRIORITY && { priority }),
      ...(seconds > 0 && { delay: seconds * 1000 }),
    });
    this.#lastPut = { priority, seconds, ttr, headers };
    return headers;
  }

  #reserve(timeoutMs: number): Outcome {
    this.#client.isWorker = true;
    return this.reservations.reserve(timeoutMs);
  }

  /** Anyone may delete a job that nobody holds, including one whose reservation has just expired. */
  async #delete(id: number): Promise<Response> {
    const response = await this.reservations.settle(id, { kind: 'ack' }, 'DELETED');
    if (response !== NOT_FOUND) return response;
    return this.#atJob(id, async ({ source, ...place }) => {
      const cancelled = await this.#operations.run('cancel', source, place);
      return cancelled.kind === 'ok' ? 'DELETED' : notFoundOr(cancelled);
    });
  }

  #changeWatchList(tube: string, change: 'add' | 'delete'): Outcome {
    const { watched } = this.#client;
    if (change === 'delete' && watched.size === 1 && watched.has(tube)) return 'NOT_IGNORED';
    if (change === 'add' && watched.size >= WATCHED_MAX && !watched.has(tube))
      return queueError('full', `a connection can watch at most ${WATCHED_MAX} tubes`);
    if (change === 'delete' && watched.has(tube)) this.#connection.unretain(WATCH_BYTES);
    if (change === 'add' && !watched.has(tube) && !this.#connection.retain(WATCH_BYTES))
      return queueError('full', 'the session memory of this node is full; watch fewer tubes');
    watched[change](tube);
    const response = `WATCHING ${watched.size}`;
    return this.reservations.onWatchListChanged()?.then(() => response) ?? response;
  }

  #atJob(id: number, work: (place: JobPlace) => Outcome): Outcome {
    const place = this.#server.ids.placeOf(id);
    return place === null ? (this.#server.node.serving.absenceRefusal ?? NOT_FOUND) : work(place);
  }

  #withJob(id: number, respond: (job: PeekedMessage, topic: string) => Response): Outcome {
    return this.#atJob(id, async ({ source, ...place }) => {
      const peeked = await this.#operations.run('peek', source, place);
      if (peeked.kind === 'error') return notFoundOr(peeked);
      return peeked.value[0] === undefined ? NOT_FOUND : respond(peeked.value[0], source.topic);
    });
  }

  async #peekNext(state: 'ready' | 'delayed' | 'buried'): Promise<Response> {
    const topic = this.#usedTopic;
    const peeked = await this.#operations.run('peek', { topic }, { state, max: 1 });
    if (peeked.kind === 'error') return notFoundOr(peeked);
    const [job] = peeked.value;
    if (job === undefined) return NOT_FOUND;
    const queue = this.#server.ids.numberOf(topic);
    return queue === null ? notATube(topic) : withBody(`FOUND ${jobId(queue, job)}`, job.value);
  }

  /** Delayed jobs are kicked only if none is buried. */
  async #kick(max: number): Promise<Response> {
    for (const state of ['buried', 'delayed'] as const) {
      const kicked = await this.#operations.run('kick', { topic: this.#usedTopic }, { state, max });
      if (kicked.kind === 'error' && kicked.code !== 'not-found') return kicked;
      if (kicked.kind === 'ok' && kicked.value > 0) return `KICKED ${kicked.value}`;
    }
    return 'KICKED 0';
  }

  async #kickJob({ source, ...place }: JobPlace): Promise<Response> {
    const kicked = await this.#operations.run('kick', source, place);
    if (kicked.kind === 'error') return notFoundOr(kicked);
    return kicked.value > 0 ? 'KICKED' : NOT_FOUND;
  }

  async #pause({ tube, seconds }: CommandOf<'pause-tube'>): Promise<Response> {
    const counts = await countsOf(this.#operations, tube);
    if (counts.kind === 'error') return counts;
    if (!isInUse(counts.value) && !this.#server.referencedTubes().has(tube)) return NOT_FOUND;
    const source = sourceOf(tube);
    const declared = await declareTube(this.#server, this.#queues, source.topic);
    const durationMs = Math.min(seconds * 1000, DURATION_MAX_MS);
    const paused = declared.kind === 'ok' ? await this.#operations.run('pause', source, { durationMs }) : declared;
    if (paused.kind === 'error') return paused;
    const { pauses, ids } = this.#server;
    for (const other of pauses.keys()) if (ids.numberOf(sourceOf(other).topic) === null) pauses.delete(other);
    pauses.set(tube, { count: (pauses.get(tube)?.count ?? 0) + 1, seconds });
    return 'PAUSED';
  }
}
