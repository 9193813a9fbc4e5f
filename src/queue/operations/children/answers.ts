/**
 * What the leaders of parents and children tell each other. Null: ask again.
 *
 * An outcome is told only once it is committed. That a wait or a claim is absent needs more, since a deposed leader does not know its
 * successor's records: the leader first commits a record of its own.
 */
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { errorSummary } from '../../../message/index.ts';
import type { JobStatus, OffsetSpan, Subscription, Tally } from '../../engine/index.ts';
import type { PartitionRef } from '../../service/index.ts';
import { meansCaller } from './places.ts';

/** A claim with its wait. `caller` is the partition of the side that asks. */
export interface Link extends OffsetSpan {
  readonly caller: PartitionRef;
  /** Of the parent. */
  readonly offset: number;
  readonly token: number;
}

export interface WaitQuestion extends Link {
  /** These children have finished, or one has failed. */
  readonly isDecided: boolean;
}

/** `prepared`: a transaction that may bring the wait is undecided. */
export type WaitAnswer = 'open' | 'prepared' | 'ended';
/** `failure` says how `firstFailed` has ended. */
export type ClaimAnswer = (Tally & { readonly failure: string | null }) | 'missing';

export interface OutcomesQuestion extends Link {
  readonly offsets: readonly number[];
  readonly bytesMax: number;
}

async function answerWait(image: MetadataImage, { waits }: Subscription, link: Link): Promise<WaitAnswer | null> {
  const found = await waits.find(link.offset);
  if (found === null) return null;
  const { wait, isPrepared } = found;
  const matches = (wait?.token === link.token ? wait.batches : [])
    .filter(({ first, last }) => first === link.first && last === link.last)
    .map((batch) => meansCaller(image, batch, wait?.knownAt ?? 0, link.caller));
  if (matches.includes(true)) return 'open';
  if (matches.includes(null)) return null;
  return isPrepared ? 'prepared' : 'ended';
}

/** @param onDecided is given each parent that should ask about its children */
export async function answerWaits(
  image: MetadataImage,
  parents: Subscription,
  questions: readonly WaitQuestion[],
  onDecided: (offset: number) => void,
): Promise<readonly (WaitAnswer | null)[] | null> {
  const answers = await Promise.all(questions.map((question) => answerWait(image, parents, question)));
  for (const [at, { offset, isDecided }] of questions.entries())
    if (isDecided && answers[at] === 'open') onDecided(offset);
  return !answers.includes('ended') || (await parents.waits.confirmLeadership()) ? answers : null;
}

async function hasClaim(image: MetadataImage, { waits }: Subscription, link: Link): Promise<boolean | null> {
  const claim = await waits.claimOf(link.last);
  if (claim === null || claim === 'none') return claim && false;
  const { first, last, token, parent, knownAt } = claim;
  const isSame = first === link.first && last === link.last && token === link.token && parent.offset === link.offset;
  return isSame && meansCaller(image, parent, knownAt, link.caller);
}

function failureOf({ state, cause, errors }: JobStatus): string {
  const error = state === 'failed' ? errors.at(-1) : undefined;
  return `${state === 'unknown' ? 'lost' : cause}${error === undefined ? '' : `: ${errorSummary(error)}`}`;
}

async function answerClaim(image: MetadataImage, children: Subscription, link: Link): Promise<ClaimAnswer | null> {
  const isClaimed = await hasClaim(image, children, link);
  if (isClaimed !== true) return isClaimed === null ? null : 'missing';
  const tally = children.waits.tally(link);
  if (tally?.firstFailed == null) return tally && { ...tally, failure: null };
  const [failed] = (await children.jobs({ offsets: [tally.firstFailed], waitMs: null })) ?? [];
  return failed === undefined ? null : { ...tally, failure: failureOf(failed) };
}

export async function answerClaims(
  image: MetadataImage,
  children: Subscription,
  links: readonly Link[],
): Promise<readonly (ClaimAnswer | null)[] | null> {
  const answers = await Promise.all(links.map((link) => answerClaim(image, children, link)));
  const isCommitted = await (answers.includes('missing') ? children.waits.confirmLeadership() : children.commit());
  return isCommitted ? answers : null;
}

/** The result may stop early, at `bytesMax`. */
export async function answerOutcomes(
  image: MetadataImage,
  children: Subscription,
  question: OutcomesQuestion,
): Promise<readonly JobStatus[] | 'missing' | null> {
  const isClaimed = await hasClaim(image, children, question);
  if (isClaimed === true)
    return children.jobs({ offsets: question.offsets, waitMs: null, bytesMax: question.bytesMax });
  return isClaimed === false && (await children.waits.confirmLeadership()) ? 'missing' : null;
}
