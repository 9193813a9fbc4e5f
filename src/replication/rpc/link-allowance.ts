/**
 * The fixed timeouts between nodes suit the default election timeout. An operator raises that for distant nodes, so each of them
 * grows by the same time. A factor would turn the long ones into minutes, and leave the short ones below a round trip.
 */
const DEFAULT_ELECTION_TIMEOUT_MS = 600;

export function linkAllowance({ electionTimeoutMin }: { readonly electionTimeoutMin: number }): number {
  return Math.max(0, electionTimeoutMin - DEFAULT_ELECTION_TIMEOUT_MS);
}
