/**
 * Moves the waits and claims of one queue partition along, at its leader (docs/internals/child-jobs.md).
 *
 * Each side decides only from the other's answer to its own question. Events and the other side's calls just make it ask sooner than
 * the next sweep would, so they may be lost or repeated.
 */
import { assert } from '../../../../raft/index.ts';
import { metadataClock } from '../../../cluster/metadata/index.ts';
import { childStack, errorDetails } from '../../../message/index.ts';
import type { ErrorDetails } from '../../../message/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { ChildBatch, FoundClaim, Subscription, Wait, WaitingPosition, WaitListener } from '../../engine/index.ts';
import type { PartitionRef } from '../../service/index.ts';
import type { OperationContext } from '../operation.ts';
import type { ClaimAnswer, Link, WaitAnswer, WaitQuestion } from './answers.ts';
import type { BatchedCall } from './batched-call.ts';
import { CheckList } from './check-list.ts';
import { currentPlace } from './places.ts';

const SWEEP_EVERY_MS = 30_000;
/** Added for each wait and claim of a sweep, which bounds the share of time that they cost. */
const PAUSE_MS_PER_CHECK = 2;
const SWEEP_PAGE = 128;
/** A child can finish before the marker of its transaction has reached its parent. The pause doubles from 1 ms. */
const PREPARED_POLLS = 9;

/** Why a claim is checked. Each includes the ones before it. */
const FINISHED = 0;
const FAILED = 1;
const DOUBTED = 2;

export interface KeeperCalls {
  readonly waits: BatchedCall<WaitQuestion, WaitAnswer>;
  readonly claims: BatchedCall<Link, ClaimAnswer>;
  /** Makes a leader check the claim that ends at this offset. */
  readonly doubt: BatchedCall<number, true>;
}

/** Asks about one batch of a job's children. */
export function askClaim(
  { image }: OperationContext,
  calls: KeeperCalls,
  parent: Pick<Link, 'caller' | 'offset'>,
  { token, knownAt }: Pick<Wait, 'token' | 'knownAt'>,
  batch: ChildBatch,
): Promise<ClaimAnswer | null> {
  const place = currentPlace(image(), batch, knownAt);
  if (place === null || place === 'deleted') return Promise.resolve(place && 'missing');
  return calls.claims.ask(place, { ...parent, token, first: batch.first, last: batch.last });
}

/** Whoever may read the parent sees this error, also in its dead letter and its event. So it names no other queue. */
function childFailure(wait: Wait, at: number, answer: ClaimAnswer | null, parentTopic: string): ErrorDetails | null {
  const batch = wait.batches[at];
  if (batch === undefined || answer === null || (answer !== 'missing' && answer.failure === null)) return null;
  const { topic, topicId, partition, first } = batch;
  const [offset, failure] = answer === 'missing' ? [first, 'lost'] : [answer.firstFailed ?? first, answer.failure];
  const index = [...wait.order.keys()].filter((each) => wait.order[each] === at)[offset - first];
  const child =
    topic === parentTopic
      ? `${topic}:${partition}:${offset}`
      : `at index ${index} (partition ${partition}, offset ${offset})`;
  const stack = childStack({ topicId, partition, offset });
  return errorDetails({ name: 'ChildFailed', message: `child ${child} failed (${failure})`, stack });
}

export class WaitKeeper implements WaitListener {
  readonly #context: OperationContext;
  readonly #calls: KeeperCalls;
  readonly #subscription: Subscription;
  readonly #place: PartitionRef;
  readonly #waits: CheckList<null>;
  readonly #claims: CheckList<number>;
  readonly #replaced: CheckList<() => Promise<Wait | null>>;
  readonly #sleeps = new Set<() => void>();
  /** The claims of one turn are dropped in one record. */
  #releasing: { readonly claims: FoundClaim[]; readonly left: Promise<readonly unknown[]> } | null = null;
  #isSweeping = false;

  constructor(context: OperationContext, calls: KeeperCalls, subscription: Subscription) {
    const { topicId, index } = subscription.partition.id;
    this.#context = context;
    this.#calls = calls;
    this.#subscription = subscription;
    this.#place = { topicId, partition: index };
    this.#waits = new CheckList(context.clock, (offset) => this.#checkWait(offset));
    this.#claims = new CheckList<number>(context.clock, (last, reason) => this.#checkClaim(last, reason), Math.max);
    this.#replaced = new CheckList(context.clock, (_offset, read) => this.#tellChildren(read));
  }

  /** For a new leader, which knows nothing of what its predecessor was about to do. */
  start(): void {
    void this.#sweepRepeatedly(0);
  }

  onAdded(): void {
    void this.#sweepRepeatedly(SWEEP_EVERY_MS);
  }

  onChildFinished(last: number, hasFailed: boolean): void {
    this.#claims.add(last, hasFailed ? FAILED : FINISHED);
  }

  onWaitReplaced(offset: number, read: () => Promise<Wait | null>): void {
    this.#replaced.add(offset, read);
  }

  onChildrenDecided(offset: number): void {
    this.#waits.add(offset, null);
  }

  onDoubted(last: number): void {
    this.#claims.add(last, DOUBTED);
  }

  onClosed(): void {
    for (const list of [this.#waits, this.#claims, this.#replaced]) list.close();
    for (const wake of this.#sleeps) wake();
  }

  async #sweepRepeatedly(firstMs: number): Promise<void> {
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    for (let pauseMs = firstMs; !this.#subscription.closed;) {
      if (pauseMs > 0) await sleep(this.#context.clock, pauseMs, this.#sleeps, 'long');
      if (this.#subscription.waits.isEmpty) break;
      const [waits, claims] = await Promise.all([this.#sweepWaits(), this.#sweepClaims()]);
      pauseMs = SWEEP_EVERY_MS + (waits + claims) * PAUSE_MS_PER_CHECK;
    }
    this.#isSweeping = false;
  }

  async #sweepWaits(): Promise<number> {
    let from: WaitingPosition = [0, 0];
    for (let count = 0; ;) {
      const page = this.#subscription.waits.waiting(from, SWEEP_PAGE);
      const last = page.at(-1);
      if (last === undefined) return count;
      await Promise.all([...page.map(([, offset]) => this.#waits.run(offset, null)), this.#nextTurn()]);
      [from, count] = [[last[0], last[1] + 1], count + page.length];
    }
  }

  async #sweepClaims(): Promise<number> {
    for (let [from, count] = [0, 0]; ;) {
      const page = this.#subscription.waits.claims(from, SWEEP_PAGE);
      const last = page.at(-1)?.last;
      if (last === undefined) return count;
      await Promise.all([...page.map((claim) => this.#claims.run(claim.last, DOUBTED)), this.#nextTurn()]);
      [from, count] = [last + 1, count + page.length];
    }
  }

  #nextTurn(): Promise<void> {
    return new Promise((resolve) => this.#context.clock.defer(resolve));
  }

  /** A restore creates all topics before it fills them. */
  #isRestoring(): boolean {
    return this.#context.image().topicsById.get(this.#place.topicId)?.importing !== undefined;
  }

  async #checkWait(offset: number): Promise<boolean> {
    const { waits } = this.#subscription;
    const found = this.#isRestoring() ? null : await waits.find(offset);
    if (found === null || found.deadline === null) return found !== null;
    const { wait, version } = found;
    // Its wait was lost in a gap, so it starts again.
    if (wait === null) return waits.end(offset, version, null);
    const parent = { caller: this.#place, offset };
    const answers = await Promise.all(
      wait.batches.map((batch) => askClaim(this.#context, this.#calls, parent, wait, batch)),
    );
    const { topic } = this.#subscription.partition.id;
    const failure = answers
      .values()
      .map((answer, at) => childFailure(wait, at, answer, topic))
      .find(Boolean);
    if (failure && wait.onFailure !== 'continue') return waits.end(offset, version, failure);
    if (answers.includes(null)) return false;
    const isFinished = answers.every((answer) => answer === 'missing' || answer?.unfinished === 0);
    return !isFinished || waits.end(offset, version, null);
  }

  async #checkClaim(last: number, reason: number): Promise<boolean> {
    const { waits } = this.#subscription;
    const [span] = waits.claims(last, 1);
    if (span?.last !== last) return true;
    const progress = this.#isRestoring() ? null : waits.progress(span);
    if (progress === null || progress === 'undecided') return false;
    if (progress === 'unfinished' && reason === FINISHED) return true;
    const found = await waits.claimOf(last);
    if (found.kind !== 'claimed') return found.kind === 'unclaimed';
    const { claim } = found;
    const isDecided =
      progress === 'finished' || (claim.onFailure !== 'continue' && waits.tally(span)?.firstFailed !== null);
    if (!isDecided && reason !== DOUBTED) return true;
    const answer = await this.#askWait(claim, isDecided);
    return answer === 'ended' ? this.#release(claim) : answer === 'open';
  }

  async #askWait({ parent, knownAt, token, first, last }: FoundClaim, isDecided: boolean): Promise<WaitAnswer | null> {
    const { image, clock } = this.#context;
    const question = { caller: this.#place, offset: parent.offset, token, first, last, isDecided };
    for (let polls = 1; ; polls += 1) {
      const place = currentPlace(image(), parent, knownAt);
      assert(place !== 'deleted' || metadataClock(image()) >= knownAt, 'an older image proves no deletion');
      if (place === null || place === 'deleted') return place && 'ended';
      const answer = await this.#calls.waits.ask(place, question);
      if (answer !== 'prepared' || polls === PREPARED_POLLS || this.#subscription.closed) return answer;
      await sleep(clock, 2 ** (polls - 1), this.#sleeps);
    }
  }

  async #release(claim: FoundClaim): Promise<boolean> {
    if (this.#releasing === null) {
      const claims: FoundClaim[] = [];
      const left = this.#nextTurn().then(() => {
        this.#releasing = null;
        return this.#subscription.waits.release(claims);
      });
      this.#releasing = { claims, left };
    }
    this.#releasing.claims.push(claim);
    return !(await this.#releasing.left).includes(claim);
  }

  async #tellChildren(read: () => Promise<Wait | null>): Promise<boolean> {
    const wait = await read();
    if (wait === null) return true;
    const told = wait.batches.map(async (batch) => {
      const place = currentPlace(this.#context.image(), batch, wait.knownAt);
      return place === 'deleted' || (place !== null && (await this.#calls.doubt.ask(place, batch.last)) === true);
    });
    return (await Promise.all(told)).every(Boolean);
  }
}
