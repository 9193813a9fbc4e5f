/**
 * Group messages, from the frame's header to what the core understands: the gate. Whatever passes has whole numbers
 * in range, names that are not empty, batches that rise without overlap, and exactly the attachment bytes that it speaks of.
 *
 * `control` of every batch is null here: it is in the batch's bytes, and the driver reads it from there.
 */
import { byteCount, directoryId, nodeId, NO_TERMS, offset, term } from '../../../raft/index.ts';
import type {
  Append,
  AppendOutcome,
  AppendReply,
  BatchPosition,
  LogPosition,
  Message,
  SnapshotChunk,
  TermStart,
  Vote,
  Voter,
} from '../../../raft/index.ts';
import { FrameError, given, named, whole } from './frame-error.ts';
import type { flotilla } from '../../generated/peer.js';
import { attachmentBytes, OUTCOME_DIVERGED, OUTCOME_FENCED, OUTCOME_MATCHED } from './message-encoder.ts';
import type { WireItem } from './message-encoder.ts';

/** The message in `item`, or null when it holds none. Throws {@link FrameError}. */
export function decodeMessage(item: WireItem): Message | null {
  const message = messageOf(item);
  if (message === null) return null;
  const expected = attachmentBytes(message);
  const found = whole(item.attachment, 'attachment');
  if (expected !== found) throw new FrameError(`${message.kind} declares ${expected} attached bytes but has ${found}`);
  return message;
}

function messageOf(item: WireItem): Message | null {
  if (item.append) return decodeAppend(item.append);
  if (item.appendReply) return decodeAppendReply(item.appendReply);
  if (item.preVote) {
    const { term: asked, candidate, log } = decodeVote(item.preVote);
    return {
      kind: 'pre-vote',
      term: asked,
      candidate,
      log,
      ...(item.preVote.witness === true ? { witness: true } : {}),
    };
  }
  if (item.preVoteReply)
    return {
      kind: 'pre-vote-reply',
      ...decodeVoteReply(item.preVoteReply),
      ...(item.preVoteReply.uncompared === true && { uncompared: true }),
    };
  if (item.vote) return decodeVote(item.vote);
  if (item.voteReply) return { kind: 'vote-reply', ...decodeVoteReply(item.voteReply) };
  if (item.reset) return decodeReset(item.reset);
  if (item.snapshot) return decodeSnapshot(item.snapshot);
  if (item.snapshotReply) return decodeSnapshotReply(item.snapshotReply);
  if (item.timeoutNow) return { kind: 'timeout-now', term: term(whole(item.timeoutNow.term, 'term')) };
  return null;
}

function decodeAppend(wire: flotilla.peer.Append.$Properties): Append {
  const prevOffset = offset(whole(wire.prevOffset, 'prevOffset'));
  const logStart = offset(whole(wire.logStart, 'logStart'));
  const cleanEnd = offset(whole(wire.cleanEnd, 'cleanEnd'));
  const goneEnd = offset(whole(wire.goneEnd, 'goneEnd'));
  return checkBatches({
    kind: 'append',
    term: term(whole(wire.term, 'term')),
    progressId: whole(wire.progressId, 'progressId'),
    prevOffset,
    prevTerm: term(whole(wire.prevTerm, 'prevTerm')),
    termStart: offset(whole(wire.termStart, 'termStart')),
    highWatermark: offset(whole(wire.highWatermark, 'highWatermark')),
    logStart,
    round: whole(wire.round, 'round'),
    batches: (wire.batches ?? []).map(decodeBatch),
    terms: wire.terms?.length ? decodeTerms(prevOffset, wire.terms) : NO_TERMS,
    ...((cleanEnd > 0 || goneEnd > 0) && { removals: { cleanEnd, goneEnd } }),
  });
}

function decodeTerms(prevOffset: number, wire: readonly flotilla.peer.TermStart.$Properties[]): readonly TermStart[] {
  const terms: TermStart[] = [];
  for (const each of wire) {
    const number = whole(each.term, 'term');
    const start = whole(each.start, 'start');
    const last = terms.at(-1);
    if (start < prevOffset || (last !== undefined && (start <= last.start || number <= last.term)))
      throw new FrameError(`term ${number} starts at ${start}, before the preceding position`);
    terms.push({ term: term(number), start: offset(start) });
  }
  return terms;
}

function decodeBatch(wire: flotilla.peer.Batch.$Properties): BatchPosition {
  return {
    base: offset(whole(wire.base, 'base')),
    end: offset(whole(wire.end, 'end')),
    term: term(whole(wire.term, 'term')),
    bytes: byteCount(whole(wire.bytes, 'bytes')),
    control: null,
  };
}

/** Returns `append` if its batches ascend. The log start may lie inside the first one (DeleteRecords). Throws {@link FrameError}. */
export function checkBatches(append: Append): Append {
  const { prevOffset, logStart, batches } = append;
  let previousEnd = prevOffset;
  let total = 0;
  for (const { base, end, bytes } of batches) {
    const isAround = prevOffset === logStart && total === 0 && end > prevOffset;
    if (base < previousEnd && !isAround) throw new FrameError(`a batch begins at ${base}, below ${previousEnd}`);
    if (end <= base) throw new FrameError(`a batch ends at ${end}, not above its base ${base}`);
    if (bytes === 0) throw new FrameError(`the batch at ${base} has no bytes`);
    previousEnd = end;
    total += bytes;
  }
  whole(total, 'the size of the batches');
  return append;
}

function decodeAppendReply(wire: flotilla.peer.AppendReply.$Properties): AppendReply {
  return {
    kind: 'append-reply',
    term: term(whole(wire.term, 'term')),
    progressId: whole(wire.progressId, 'progressId'),
    round: whole(wire.round, 'round'),
    outcome: decodeOutcome(wire),
    logEnd: offset(whole(wire.logEnd, 'logEnd')),
    logStart: offset(whole(wire.logStart, 'logStart')),
  };
}

function decodeOutcome(wire: flotilla.peer.AppendReply.$Properties): AppendOutcome {
  if (wire.outcome === OUTCOME_MATCHED) {
    return { kind: 'matched', verifiedEnd: offset(whole(wire.verifiedEnd, 'verifiedEnd')) };
  }
  if (wire.outcome === OUTCOME_DIVERGED) return { kind: 'diverged', hint: decodePosition(wire.hint, 'hint') };
  if (wire.outcome === OUTCOME_FENCED) return { kind: 'fenced' };
  throw new FrameError(`unknown outcome ${wire.outcome ?? 0}`);
}

function decodeVote(wire: flotilla.peer.Vote.$Properties): Vote {
  return {
    kind: 'vote',
    term: term(whole(wire.term, 'term')),
    candidate: decodeVoter(given(wire.candidate, 'candidate')),
    log: decodePosition(wire.log, 'log'),
    transfer: wire.transfer === true,
  };
}

function decodeVoteReply(
  wire: flotilla.peer.VoteReply.$Properties,
): Pick<Vote, 'term'> & { readonly granted: boolean } {
  return { term: term(whole(wire.term, 'term')), granted: wire.granted === true };
}

function decodeReset(wire: flotilla.peer.Reset.$Properties): Message {
  const voters = (wire.voters ?? []).map(decodeVoter);
  return {
    kind: 'reset',
    term: term(whole(wire.term, 'term')),
    progressId: whole(wire.progressId, 'progressId'),
    start: { ...decodePosition(wire.start, 'start'), ...(voters.length === 0 ? {} : { voters }) },
    termStart: offset(whole(wire.termStart, 'termStart')),
    highWatermark: offset(whole(wire.highWatermark, 'highWatermark')),
  };
}

function decodeSnapshot(wire: flotilla.peer.Snapshot.$Properties): SnapshotChunk {
  const total = byteCount(whole(wire.snapshotBytes, 'snapshotBytes'));
  const position = byteCount(whole(wire.position, 'position'));
  const bytes = byteCount(whole(wire.bytes, 'bytes'));
  if (position + bytes > total)
    throw new FrameError(`a chunk of ${bytes} bytes at ${position} exceeds the snapshot size ${total}`);
  const last = decodePosition(wire.last, 'last');
  const voters = (wire.voters ?? []).map(decodeVoter);
  return {
    kind: 'snapshot',
    term: term(whole(wire.term, 'term')),
    progressId: whole(wire.progressId, 'progressId'),
    meta: { last, voters, bytes: total, crc: wire.snapshotCrc ?? 0 },
    position,
    bytes,
  };
}

function decodeSnapshotReply(wire: flotilla.peer.SnapshotReply.$Properties): Message {
  return {
    kind: 'snapshot-reply',
    term: term(whole(wire.term, 'term')),
    progressId: whole(wire.progressId, 'progressId'),
    position: byteCount(whole(wire.position, 'position')),
  };
}

function decodeVoter(wire: flotilla.peer.Voter.$Properties): Voter {
  return { node: nodeId(whole(wire.node, 'node')), directory: directoryId(named(wire.directory, 'directory')) };
}

function decodePosition(wire: flotilla.peer.LogPosition.$Properties | null | undefined, what: string): LogPosition {
  const position = given(wire, what);
  return { end: offset(whole(position.end, `${what}.end`)), term: term(whole(position.term, `${what}.term`)) };
}
