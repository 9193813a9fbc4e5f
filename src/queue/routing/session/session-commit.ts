/**
 * The commit of a session's transaction. Messages are routed at one instant, and all that is replicated is committed atomically.
 * Temporary queues have no log to prepare in, so they are checked for room first, and get their part after the decision.
 */
import { aborted } from '../../service/index.ts';
import type { CommitPlan, Enlistment } from '../../service/index.ts';
import type { CommitResult, RoutedMessage, RoutedTransaction, Session } from '../api.ts';
import { refuseHeld } from '../exchanges/exchange-router.ts';
import type { Route } from '../exchanges/routes.ts';
import type { OwnerParts } from '../parts.ts';
import { routingError } from '../result.ts';
import type { RoutingError, RoutingResult } from '../result.ts';
import { NO_CONTROLLER } from '../table/table-lease.ts';
import { dropDuplicates } from './commit-duplicates.ts';

type Routed = 'routed' | 'unroutable';
type Outcome = CommitResult<readonly Routed[]>;
type Sent = Promise<RoutingResult<Routed>>;
type Settlements = RoutedTransaction['settlements'];

interface Send {
  readonly message: RoutedMessage;
  readonly route: Route;
}

export interface CommittingSession extends Pick<Session, 'publish' | 'backpressure' | 'flush' | 'splits'> {
  routeOf(message: RoutedMessage): Route | RoutingError;
  withoutHiddenNames(route: Route, error: RoutingError): RoutingError;
}

const isEmpty = ({ targets, holders }: Route): boolean => targets.length + holders.length === 0;

export class SessionCommit {
  readonly #parts: OwnerParts;
  readonly #session: CommittingSession;
  readonly #transaction: RoutedTransaction;
  #sends: Send[] = [];

  constructor(parts: OwnerParts, session: CommittingSession, transaction: RoutedTransaction) {
    this.#parts = parts;
    this.#session = session;
    this.#transaction = transaction;
  }

  async run(): Promise<Outcome> {
    const { settlements } = this.#transaction;
    if (this.#session.splits(this.#transaction)) {
      if (this.#transaction.sends.length > 0) await this.#room();
      return (await this.#route()) ?? this.#inTurn(({ message }) => this.#session.publish(message), settlements);
    }
    let failure = await this.#commitReplicated();
    // A queue was deleted meanwhile, so the messages take the routes that are left.
    if (failure?.kind === 'error' && failure.code === 'not-found' && failure.unroutable === undefined)
      failure = await this.#commitReplicated();
    const unreplicated = settlements.filter(({ consumer }) => consumer.enlist === undefined);
    return failure ?? this.#inTurn((send) => this.#sendTemporary(send), unreplicated);
  }

  /** Like the methods below, it returns null unless it fails. */
  async #route(): Promise<Outcome | null> {
    const { sends } = this.#transaction;
    await this.#session.flush();
    if (sends.length > 0 && !(await this.#parts.lease.whenCurrent())) return aborted(NO_CONTROLLER);
    this.#sends = [];
    const unroutable: number[] = [];
    for (const [index, message] of sends.entries()) {
      const route = this.#session.routeOf(message);
      if ('kind' in route) return aborted(route);
      if (message.mustRoute === true && isEmpty(route)) unroutable.push(index);
      this.#sends.push({ message, route });
    }
    const missing = sends[unroutable[0] ?? -1];
    if (missing === undefined) return null;
    return { ...aborted(routingError('not-found', `no queue '${missing.routingKey}'`)), unroutable };
  }

  async #commitReplicated(): Promise<Outcome | null> {
    const plan = this.#parts.context.queues.committer.plan(this.#transaction.mayBeSplit);
    const enlisted: Enlistment[] = [];
    const failure = this.#enlist(plan, enlisted) ?? (await this.#route()) ?? (await this.#store(plan));
    for (const each of enlisted) each.end(failure === null);
    return failure;
  }

  #enlist(plan: CommitPlan, enlisted: Enlistment[]): Outcome | null {
    for (const { consumer, receipt, settlement } of this.#transaction.settlements) {
      const found = consumer.enlist?.(receipt);
      if (found?.kind === 'error') return aborted(found);
      if (found === undefined || found.value === null) continue;
      enlisted.push(found.value);
      const invalid = plan.settle(found.value.topicId, receipt, settlement);
      if (invalid !== null) return aborted(invalid);
    }
    return null;
  }

  async #store(plan: CommitPlan): Promise<Outcome | null> {
    const { publisher, vhost } = this.#parts;
    for (const { message, route } of this.#sends) {
      const held = route.holders.length === 0 ? null : refuseHeld(this.#parts, vhost, route, message);
      const refusal = held === null ? publisher.plan(plan, vhost, route, message) : await held;
      if (refusal !== null) return aborted(this.#session.withoutHiddenNames(route, refusal));
    }
    const full = await publisher.refuseTemporary(this.#sends);
    const result = full === null ? await this.#commit(plan) : aborted(full);
    if (result.kind === 'ok') return null;
    let error: RoutingError = result;
    for (const route of new Set(this.#sends.map((send) => send.route)))
      if (error.code !== 'stale') error = this.#session.withoutHiddenNames(route, error);
    return { ...error, outcome: result.outcome };
  }

  async #commit(plan: CommitPlan): Promise<CommitResult<null>> {
    const { context } = this.#parts;
    const commit = (): Promise<CommitResult<null>> => context.queues.committer.commit(plan, undefined, false);
    const result = await commit();
    const isFull = result.kind === 'error' && result.code === 'full' && result.outcome === 'aborted';
    return isFull && (await dropDuplicates(context, plan)) ? commit() : result;
  }

  /** A queue that has ended meanwhile refuses nothing. */
  #sendTemporary({ message, route }: Send): Sent | Routed {
    const { publisher, access } = this.#parts;
    const targets = route.targets.filter(({ temporary }) => temporary !== null);
    if (targets.length === 0) return isEmpty(route) ? 'unroutable' : 'routed';
    const isStored = route.targets.length + route.holders.length > targets.length;
    return publisher.publishTo(targets, route, message, access.user).then((result) => {
      if (result.kind === 'error' && result.code !== 'not-found')
        return this.#session.withoutHiddenNames(route, result);
      return { kind: 'ok', value: result.kind === 'ok' || isStored ? 'routed' : 'unroutable' };
    });
  }

  /** Settlements go last, so that a failure in between repeats the input instead of losing the output. */
  async #inTurn(start: (send: Send) => Sent | Routed, settlements: Settlements): Promise<Outcome> {
    const started: (Sent | Routed)[] = [];
    for (const send of this.#sends) {
      const sent = start(send);
      started.push(sent);
      if (typeof sent !== 'string') await this.#room();
    }
    const routed: Routed[] = [];
    for (const each of started) {
      const result = typeof each === 'string' ? ({ kind: 'ok', value: each } as const) : await each;
      if (result.kind === 'error') return { ...result, outcome: 'partial' };
      routed.push(result.value);
    }
    const settled = settlements.map(({ consumer, receipt, settlement }) => consumer.settle(receipt, settlement));
    const failed = (await Promise.all(settled)).find((result) => result.kind === 'error');
    return failed === undefined ? { kind: 'ok', value: routed } : { ...failed, outcome: 'partial' };
  }

  async #room(): Promise<void> {
    for (let room = this.#session.backpressure(); room !== null; room = this.#session.backpressure()) await room;
  }
}
