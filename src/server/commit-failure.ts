/** How the adapters word a commit that failed. Clients tell the outcomes apart by the start of the text. */
import type { CommitOutcome } from '../queue/service/index.ts';

const SUMMARY: Readonly<Record<CommitOutcome, string>> = {
  aborted: 'transaction rolled back',
  unknown: 'transaction outcome unknown',
  partial: 'partial tx completion',
};

export function commitFailure({
  outcome,
  message,
}: {
  readonly outcome: CommitOutcome;
  readonly message: string;
}): string {
  return `${SUMMARY[outcome]}: ${message}`;
}
