/**
 * A client of a cluster: connections to its brokers, what it knows of them, and calls with retries.
 *
 * ```
 *  any(api, body)         whoever answers first of: open links, known brokers, bootstrap addresses
 *  on(node, api, body)    that broker
 *  firstOf(nodes, ask)    whoever answers first of those brokers
 *  refresh(topics)        asks anybody for metadata and replaces what was known
 *  retry(work)            again while errors are retriable and the call's time lasts
 * ```
 *
 * It speaks through ports, so the same client is the CLI's and the simulated world's. One client may be shared by
 * producers, consumers and admin calls; `close` ends them all.
 */
import { API_TABLE, ERROR_CODES, WireCodec } from '../kafka-wire/index.ts';
import type { ApiSchema, Decoded, Encodable } from '../kafka-wire/index.ts';
import { sleep } from '../platform/ports/index.ts';
import { formatAddress, parseAddress } from './address.ts';
import type { Address } from './address.ts';
import type { BrokerLink } from './broker-link.ts';
import { ClientError, refusal, untilNoMemory } from './client-error.ts';
import { BACKOFF_MAX_MS, BACKOFF_MIN_MS } from './client-options.ts';
import type { ClientOptions, ClientPorts } from './client-options.ts';
import { ClusterBinding } from './cluster-binding.ts';
import type { ClusterMove, ClusterView } from './cluster-binding.ts';
import { afterInput } from './deadlines.ts';
import { checkNode } from './first-node.ts';
import type { FirstNode } from './first-node.ts';
import { hedge, HEDGE_MS } from './hedge.ts';
import { clusterViewOf, isUndecided, metadataAfter, NO_METADATA } from './cluster-metadata.ts';
import type { ClusterMetadata, KnownPartition, KnownTopic } from './cluster-metadata.ts';
import { LinkPool } from './link-pool.ts';
import { RequestLanes } from './request-lanes.ts';
import type { Lane } from './request-lanes.ts';
import { Silences } from './silences.ts';

/**
 * APIs for which several nodes may be asked for one answer: they change nothing, or (InitProducerId, of which we never name
 * a transactional id) hand out a number that nobody has to use.
 */
const REPEATABLE: ReadonlySet<number> = new Set(
  [
    API_TABLE.metadata,
    API_TABLE.describeCluster,
    API_TABLE.describeConfigs,
    API_TABLE.describeTopicPartitions,
    API_TABLE.findCoordinator,
    API_TABLE.initProducerId,
  ].map(({ schema }) => schema.key),
);

const DEFAULTS = { requestTimeoutMs: 10_000, connectTimeoutMs: 3000, callTimeoutMs: 30_000, metadataMaxAgeMs: 300_000 };

/** Lets the last attempt of a call report its own error, which says more than a timeout. */
const LAST_ATTEMPT_MS = 100;

const UNDECIDED = `the node's metadata may be out of date, so it cannot tell whether the topic exists`;
const NAME_RULE = `a name has 1 to 249 ASCII letters, digits, '.', '_' and '-', and is not '.' or '..'`;

/** A node to ask last, or `controller` to ask the controller first. */
type Order = number | 'controller' | null;

export class KafkaClient {
  readonly ports: ClientPorts;
  readonly requestTimeoutMs: number;
  readonly callTimeoutMs: number;
  /** The call timeout with `strictTimeouts`, else `Infinity`. A timeout of 0 allows one whole attempt. */
  readonly strictTimeoutMs: number;
  /** Null without `checksCluster` and `clusterId`. */
  readonly binding: ClusterBinding | null;
  readonly #options: ClientOptions;
  readonly #metadataMaxAgeMs: number;
  /** Of addresses. */
  readonly #silences: Silences;
  /** By node id, where a queue request has failed lately. Such a node may still serve metadata. */
  readonly queueFailures: Silences;
  readonly #links: LinkPool;
  readonly #closers = new Set<() => void>();
  readonly #forks = new Set<KafkaClient>();
  readonly #sleepers = new Set<() => void>();
  /** Questions for metadata that are under way, and since when. */
  readonly #refreshing = new Map<string, { readonly since: number; readonly answer: Promise<ClusterMetadata> }>();
  /** Topics in use, and when {@link keepFresh} asked for each last. */
  readonly #askedAt = new Map<string, number>();
  #metadata: ClusterMetadata = NO_METADATA;
  /** Address of the broker that was last sent something that changes the cluster. */
  #changedBy: string | null = null;
  /** Address of the broker that last answered a request that any broker may answer. */
  #answeredBy: string | null = null;
  /** See `checksFirstNode`. Null until then. */
  #firstNode: FirstNode | null = null;
  /** See `waitsForFirstNode`. Null until the first request. */
  #waitsUntil: number | null = null;
  #admin: KafkaClient | null = null;
  /** Only of an {@link admin}. */
  #lanes: RequestLanes | null = null;
  #closed = false;

  /** @param binding that of another client, which must be closed last. The two then move together. */
  constructor(ports: ClientPorts, options: ClientOptions, binding: ClusterBinding | null = null) {
    this.ports = ports;
    this.#silences = new Silences(ports.clock);
    this.queueFailures = new Silences(ports.clock);
    this.#options = options;
    this.requestTimeoutMs = options.requestTimeoutMs ?? DEFAULTS.requestTimeoutMs;
    this.callTimeoutMs = options.callTimeoutMs ?? DEFAULTS.callTimeoutMs;
    this.strictTimeoutMs = options.strictTimeouts === true && this.callTimeoutMs > 0 ? this.callTimeoutMs : Infinity;
    this.#metadataMaxAgeMs = options.metadataMaxAgeMs ?? DEFAULTS.metadataMaxAgeMs;
    this.binding = binding ?? this.#newBinding();
    this.#links = new LinkPool({
      ports,
      binding: this.binding,
      codec: new WireCodec(),
      clientId: options.clientId,
      sasl: options.sasl,
      connectTimeoutMs: options.connectTimeoutMs ?? DEFAULTS.connectTimeoutMs,
      requestTimeoutMs: this.requestTimeoutMs,
      extraWaitMs: () => (this.#waitsUntil ?? -Infinity) - ports.clock.now(),
      ...(options.versionEnds === undefined ? {} : { versionEnds: options.versionEnds }),
      onClosed: (address, why) => {
        // An impaired node closes the connections that it cannot serve, but still names itself in its metadata.
        if (why.kind === 'timeout' || why.kind === 'unreachable') this.#silences.note(address);
      },
    });
    this.onMove((move) => this.#forgetCluster(move));
  }

  /** How often it has moved to another cluster. Producer ids, locks and terms are valid only until this changes. */
  get moves(): number {
    return this.binding?.moves ?? 0;
  }

  /** Calls `listener` at each move to another cluster, until the client is closed. */
  onMove(listener: (move: ClusterMove) => void): void {
    if (this.binding !== null && !this.#closed) this.onClose(this.binding.onMove(listener));
  }

  /** As last refreshed; empty before. */
  get metadata(): ClusterMetadata {
    return this.#metadata;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Calls `closer` when the client is closed; the result takes that back. */
  onClose(closer: () => void): () => void {
    this.#closers.add(closer);
    return () => void this.#closers.delete(closer);
  }

  /** A client with its own connections, for requests that must not wait behind those of this one. It closes with this one. */
  fork(clientId = this.#options.clientId): KafkaClient {
    const child = new KafkaClient(this.ports, { ...this.#options, clientId }, this.binding);
    child.#metadata = this.#metadata;
    child.#firstNode = this.#firstNode;
    child.#waitsUntil = this.#waitsUntil;
    if (this.#closed) child.close();
    else child.onClose(this.onClose(() => child.close()));
    if (!child.#closed) this.#forks.add(child);
    child.onClose(() => this.#forks.delete(child));
    return child;
  }

  /** A fork for calls that may be slow. Its requests wait neither behind each other nor in front of this client's sends. */
  get admin(): KafkaClient {
    if (this.#admin === null) {
      this.#admin = this.fork();
      this.#admin.#lanes = new RequestLanes();
    }
    return this.#admin;
  }

  /** Drops what this client and its forks know of a topic that has been deleted. */
  forget(topic: string): void {
    const topics = new Map(this.#metadata.topics);
    if (topics.delete(topic)) this.#metadata = { ...this.#metadata, topics };
    for (const child of this.#forks) child.forget(topic);
  }

  /**
   * Asks a broker by id. Rejects with {@link ClientError}; never retries.
   *
   * @param kind see {@link RequestLanes.use}
   */
  async on<Api extends ApiSchema>(
    node: number,
    api: Api,
    body: Encodable<Api['request']>,
    timeoutMs = this.requestTimeoutMs,
    kind?: string,
  ): Promise<Decoded<Api['response']>> {
    if (this.#lanes !== null)
      return this.#lanes.use(node, async (lane) => (await this.link(node, lane)).request(api, body, timeoutMs), kind);
    const link = await this.link(node);
    return link.request(api, body, timeoutMs);
  }

  /**
   * The connection to a broker, made if there is none. Rejects with {@link ClientError}.
   *
   * @param purpose names a dedicated connection. A node overlaps only consecutive requests of one API, so any other request
   *   between them waits for all earlier ones and holds up all later ones.
   */
  link(node: number, purpose?: 'commits' | Lane): Promise<BrokerLink> {
    const address = this.#metadata.brokers.get(node);
    if (address === undefined)
      return Promise.reject(new ClientError('unreachable', `node ${node} is not in the cluster's metadata`));
    return this.#links.get(address, purpose);
  }

  /**
   * Asks anybody, `avoid` last: the first of all known addresses that answers; the next is tried when one does not answer for
   * a while ({@link hedge}). What changes something is sent to one only: the first that lets us connect. Rejects when none
   * did, naming the addresses tried.
   */
  async any<Api extends ApiSchema>(
    api: Api,
    body: Encodable<Api['request']>,
    timeoutMs = this.requestTimeoutMs,
    avoid: Order = null,
  ): Promise<Decoded<Api['response']>> {
    if (!REPEATABLE.has(api.key)) return this.#one(api, body, timeoutMs, avoid);
    if (this.#mustCheckFirstNode) await this.#checkFirstNode(timeoutMs);
    const ask = async (address: Address): Promise<Decoded<Api['response']>> => {
      const response = await (await this.#links.get(address)).request(api, body, timeoutMs);
      this.#answeredBy = formatAddress(address);
      return response;
    };
    return this.#anyAddress(avoid, ask);
  }

  /**
   * Who was last asked to change something reaches no controller: others are asked first for a while. Else a client would stay with it,
   * because it answers.
   */
  askOthers(): void {
    if (this.#changedBy !== null) this.#silences.note(this.#changedBy);
  }

  /** The first answer of these brokers, asked as {@link any} does. For what may be asked of several. */
  firstOf<T>(nodes: readonly number[], ask: (node: number) => Promise<T>): Promise<T> {
    const nameOf = (node: number): string => {
      const address = this.#metadata.brokers.get(node);
      return address === undefined ? '' : formatAddress(address);
    };
    return this.#first(nodes, nameOf, ask);
  }

  /**
   * Asks for metadata: of these topics, or (null) of all. Topics that do not exist are absent from the result. `avoid` is
   * asked last: a node that was cut off from the others may go on naming itself. Who asks for the same at nearly the same time
   * gets the same answer: when a broker dies, each partition that it led wants to know who leads now.
   */
  refresh(
    topics: readonly string[] | null,
    options: { readonly create?: boolean; readonly avoid?: number | null; readonly asksController?: boolean } = {},
  ): Promise<ClusterMetadata> {
    const { create = false, avoid = null, asksController = false } = options;
    // A shared response could be older than a change that the caller has made since.
    if (asksController) return this.#refresh(topics, create, 'controller');
    const key = JSON.stringify([topics, create, avoid]);
    const now = this.ports.clock.now();
    const known = this.#refreshing.get(key);
    if (known !== undefined && now - known.since < BACKOFF_MIN_MS) return known.answer;
    const answer = this.#refresh(topics, create, avoid);
    const forget = (): void => {
      if (this.#refreshing.get(key)?.answer === answer) this.#refreshing.delete(key);
    };
    this.#refreshing.set(key, { since: now, answer });
    answer.then(forget, forget);
    return answer;
  }

  async #refresh(topics: readonly string[] | null, create: boolean, avoid: Order): Promise<ClusterMetadata> {
    const body = {
      topics: topics === null ? null : topics.map((name) => ({ name })),
      allowAutoTopicCreation: create,
    };
    const api = API_TABLE.metadata.schema;
    const response = await (body.allowAutoTopicCreation
      ? this.#one(api, body, this.requestTimeoutMs, avoid)
      : this.any(api, body, this.requestTimeoutMs, avoid));
    this.#checkCluster(clusterViewOf(response));
    this.#metadata = metadataAfter(this.#metadata, response, topics === null);
    // A node that is cut off never learns of the new leader, so the next request goes to another.
    const lacksLeader = response.topics.some(({ partitions }) => partitions.some(({ leaderId }) => leaderId < 0));
    const undecided = response.topics.filter(isUndecided);
    if ((lacksLeader || undecided.length > 0) && this.#answeredBy !== null) this.#silences.note(this.#answeredBy);
    for (const { name, errorCode } of response.topics) {
      if (errorCode === ERROR_CODES.TOPIC_AUTHORIZATION_FAILED.code)
        throw refusal(errorCode, `topic ${name ?? '?'}`, 'the user has no permission on this topic: add an ACL');
      if (errorCode === ERROR_CODES.INVALID_TOPIC_EXCEPTION.code)
        throw refusal(errorCode, `topic ${name ?? '?'}`, NAME_RULE);
      // Not there (yet): that is an answer, seen in the metadata. Anything else is refused.
      if (errorCode !== 0 && errorCode !== 3 && errorCode !== 5) throw refusal(errorCode, `topic ${name ?? '?'}`);
    }
    // Callers take a topic that is absent from the result for deleted. While it is being created, Kafka sends the same error.
    const unknown = create ? undefined : undecided.find(({ name }) => !this.#metadata.topics.has(name ?? ''));
    if (unknown !== undefined) throw refusal(unknown.errorCode, `topic ${unknown.name ?? '?'}`, UNDECIDED);
    return this.#metadata;
  }

  /**
   * Called with each use of these topics: what is known of them is asked for anew when it is old. No failure tells of
   * partitions that were added.
   */
  keepFresh(topics: Iterable<string>): void {
    const now = this.ports.clock.now();
    const old: string[] = [];
    for (const topic of new Set(topics)) {
      const askedAt = this.#askedAt.get(topic);
      if (askedAt !== undefined && now - askedAt < this.#metadataMaxAgeMs) continue;
      this.#askedAt.set(topic, now);
      if (askedAt !== undefined) old.push(topic);
    }
    // In vain: then the topic's next use finds out what is wrong.
    if (old.length > 0) void Promise.allSettled([this.refresh(old)]);
  }

  /** The topic as known, refreshed when unknown, made only when nobody knows it. Rejects with UNKNOWN_TOPIC_OR_PARTITION. */
  async topic(name: string, options: { readonly create?: boolean } = {}): Promise<KnownTopic> {
    let known = this.#metadata.topics.get(name) ?? (await this.refresh([name])).topics.get(name);
    if (known === undefined && options.create === true) known = (await this.refresh([name], options)).topics.get(name);
    if (known === undefined) throw refusal(3, `topic ${name}`);
    return known;
  }

  /** The partition as known, when it has a leader. */
  leaderOf(topic: string, index: number): (KnownPartition & { readonly leader: number }) | null {
    const partition = this.#metadata.topics.get(topic)?.partitions[index];
    return partition === undefined || partition.leader === null ? null : { ...partition, leader: partition.leader };
  }

  /**
   * Does `work` until it succeeds, fails for good, or the time of the call is over; the last error then stands.
   *
   * @param givesUp by default at a refusal for memory, unless another node can serve the call
   */
  async retry<T>(
    work: () => Promise<T>,
    timeoutMs = this.callTimeoutMs,
    givesUp: (error: ClientError) => boolean = untilNoMemory(),
  ): Promise<T> {
    const deadline = this.ports.clock.now() + timeoutMs;
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await work();
      } catch (error) {
        const again = error instanceof ClientError && error.retriable && !this.#closed && !givesUp(error);
        if (!again || this.ports.clock.now() >= deadline) throw error;
      }
      // A node that is fenced or cut off keeps answering with outdated metadata, so the next attempt asks another.
      if (attempt > 0 && this.#answeredBy !== null) this.#silences.note(this.#answeredBy);
      await this.sleep(Math.min(this.backoffMs(attempt), Math.max(1, deadline - this.ports.clock.now())));
    }
  }

  /** Rejects at the strict timeout, although `call` may still take effect. */
  within<T>(call: Promise<T>, timeoutMs = this.strictTimeoutMs): Promise<T> {
    if (timeoutMs === Infinity) return call;
    return new Promise((resolve, reject) => {
      const timer = afterInput(this.ports.clock, timeoutMs + LAST_ATTEMPT_MS, () =>
        reject(this.timeoutError(timeoutMs)),
      );
      call.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  timeoutError(timeoutMs = this.strictTimeoutMs): ClientError {
    const { addresses } = this.#links;
    return new ClientError('timeout', `the cluster did not complete the call within ${timeoutMs} ms`, { addresses });
  }

  /** How long to wait after attempt number `attempt` (from 0). */
  backoffMs(attempt: number): number {
    const wait = Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 1.5 ** Math.min(attempt, 20));
    return wait * (0.75 + 0.5 * this.ports.random.fraction());
  }

  /** Resolves after `delayMs`, or when the client is closed. */
  sleep(delayMs: number): Promise<void> {
    return this.#closed ? Promise.resolve() : sleep(this.ports.clock, delayMs, this.#sleepers);
  }

  /** Ends all connections; what waits is rejected with `closed`. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const closer of [...this.#closers]) closer();
    for (const wake of [...this.#sleepers]) wake();
    this.#links.close();
  }

  #newBinding(): ClusterBinding | null {
    const { bootstrap, checksCluster = false, clusterId, movesToAnyCluster } = this.#options;
    if (!checksCluster && clusterId === undefined) return null;
    const probe = async (text: string): Promise<ClusterView | null> => {
      const address = parseAddress(text);
      return address && this.#links.probe(address);
    };
    const { clock } = this.ports;
    const binding = new ClusterBinding({
      clock,
      bootstrap: bootstrap.map(formatAddress),
      clusterId,
      movesToAnyCluster,
      probe,
    });
    this.onClose(() => binding.close());
    return binding;
  }

  /** Tells the binding of new nodes. A proxy may also have led an open connection to another cluster. */
  #checkCluster(view: ClusterView): void {
    const reason = this.binding?.check(null, view) ?? null;
    if (reason === null) return;
    const error = new ClientError('unreachable', reason);
    this.#links.reset(error);
    throw error;
  }

  #forgetCluster({ to, nodes }: ClusterMove): void {
    const brokers = [...nodes].flatMap(([node, text]) => {
      const address = parseAddress(text);
      return address === null ? [] : [[node, address] as const];
    });
    this.#metadata = { ...NO_METADATA, clusterId: to, brokers: new Map(brokers) };
    this.#firstNode = null;
    this.#refreshing.clear();
    this.#links.reset();
  }

  get #mustCheckFirstNode(): boolean {
    return this.#options.checksFirstNode === true && this.#firstNode === null;
  }

  async #checkFirstNode(timeoutMs: number): Promise<void> {
    const ask = async (address: Address): Promise<FirstNode> =>
      checkNode(await this.#links.get(address), address, timeoutMs, this.#options.onFirstNode);
    this.#firstNode = await this.#anyAddress(null, ask);
  }

  /** Sends it once: to the first that lets us connect. */
  async #one<Api extends ApiSchema>(
    api: Api,
    body: Encodable<Api['request']>,
    timeoutMs: number,
    avoid: Order,
  ): Promise<Decoded<Api['response']>> {
    if (this.#mustCheckFirstNode) await this.#checkFirstNode(timeoutMs);
    const [link, name] = await this.#anyAddress(avoid, async (address) => {
      return [await this.#links.get(address), formatAddress(address)] as const;
    });
    this.#changedBy = name;
    return link.request(api, body, timeoutMs);
  }

  /** If these attempts make the client move, it asks the new cluster too, so that a call without retries outlives a restore. */
  #anyAddress<T>(avoid: Order, ask: (address: Address) => Promise<T>): Promise<T> {
    const { binding, moves } = this;
    const attempt = (): Promise<T> => this.#first(this.#candidates(avoid), formatAddress, ask);
    if (binding === null) return attempt();
    return attempt().catch(async (error: unknown) => {
      await binding.whenDecided();
      if (binding.moves === moves) throw error;
      return attempt();
    });
  }

  /** {@link hedge}, those behind that were silent lately. `nameOf`: the address. */
  async #first<Candidate, T>(
    candidates: readonly Candidate[],
    nameOf: (candidate: Candidate) => string,
    ask: (candidate: Candidate) => Promise<T>,
  ): Promise<T> {
    if (this.#options.waitsForFirstNode === true) this.#waitsUntil ??= this.ports.clock.now() + this.callTimeoutMs;
    const asked = async (candidate: Candidate): Promise<T> => {
      const answer = await ask(candidate);
      this.#waitsUntil = -Infinity;
      this.#silences.end(nameOf(candidate));
      return answer;
    };
    const hedged = await hedge(this.#silences.last(candidates, nameOf), asked, {
      clock: this.ports.clock,
      patienceMs: HEDGE_MS,
      isFinal: (error) => !(error instanceof ClientError) || error.kind === 'refused' || error.kind === 'closed',
    });
    if (hedged.kind === 'answered') {
      for (const candidate of hedged.silent) this.#silences.note(nameOf(candidate));
      return hedged.answer;
    }
    const failures = hedged.failures.filter((failure): failure is ClientError => failure instanceof ClientError);
    const [first] = failures;
    if (failures.length === 1 && first !== undefined) throw first;
    if (first !== undefined && failures.every(({ kind }) => kind === 'tls')) throw first;
    const addresses = [...new Set(failures.flatMap((failure) => failure.addresses))];
    const kind = failures.every((failure) => failure.kind === 'timeout') ? 'timeout' : 'unreachable';
    throw new ClientError(kind, failures.map(({ message }) => message).join('; '), { addresses });
  }

  /** Addresses with a link first, then those of the metadata, the bootstrap list, and the last that responded; each once. */
  #candidates(avoid: Order): readonly Address[] {
    const known = [...this.#metadata.brokers.values()];
    const first = known.length === 0 ? 0 : this.ports.random.below(known.length);
    const { impaired = [], peers = [] } = this.#firstNode ?? {};
    const all = [...known.slice(first), ...known.slice(0, first), ...this.#options.bootstrap, ...peers];
    // Metadata omits fenced nodes, and may list none. The bootstrap addresses may lead to another cluster by now.
    const last = this.binding?.lastAddress == null ? null : parseAddress(this.binding.lastAddress);
    const linked = all.filter((address) => this.#links.has(address));
    const controller = avoid === 'controller' ? this.#metadata.brokers.get(this.#metadata.controller ?? -1) : undefined;
    const byName = new Map(
      [...(controller === undefined ? [] : [controller]), ...linked, ...all, ...(last === null ? [] : [last])].map(
        (address) => [formatAddress(address), address],
      ),
    );
    for (const shunned of [...impaired, typeof avoid === 'number' ? this.#metadata.brokers.get(avoid) : undefined])
      if (shunned !== undefined && byName.delete(formatAddress(shunned))) byName.set(formatAddress(shunned), shunned);
    return [...byName.values()];
  }
}
