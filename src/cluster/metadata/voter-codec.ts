/** Converts voters to and from the protobuf messages of metadata records and snapshots. */
import { directoryId, nodeId, offset, term } from '../../../raft/index.ts';
import type { LogPosition, Voter } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/metadata.js';

/** The voters of a quorum partition at a committed position of its log, as its leader reported them. */
export interface ReportedVoters {
  readonly voters: readonly Voter[];
  readonly position: LogPosition;
}

type ReportedMessage = flotilla.metadata.ReportedVoters.$Properties;

export function readVoters(messages: ReportedMessage['voters']): readonly Voter[] {
  return (messages ?? []).map(({ node, directory }) => ({
    node: nodeId(node ?? 0),
    directory: directoryId(directory ?? ''),
  }));
}

export function writeReportedVoters({ voters, position }: ReportedVoters): ReportedMessage {
  return { voters: [...voters], ...position };
}

export function readReportedVoters(message: ReportedMessage): ReportedVoters {
  return {
    voters: readVoters(message.voters),
    position: { end: offset(message.end ?? 0), term: term(message.term ?? 0) },
  };
}
