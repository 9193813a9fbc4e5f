/**
 * Why a node refused, where its error code or HTTP status is too coarse. A node names the reason in a field of its response. Only
 * the refusals of 0.7.0 and older are recognised by their text, so the texts here must not follow a later rewording.
 */
import { ClientError } from '../client/index.ts';
import { CliError } from './exit-code.ts';

const RELEASED_TEXTS = {
  'broker-alive': /broker \d+ is alive/,
  'no-loss': /no loss to accept/,
  'source-config': /told to ignore it/,
  'source-topics': /\(topic /,
  'source-failed': /\(source: /,
  'has-read-only-topics': /read-only topic/,
} as const;

export type KnownReason = keyof typeof RELEASED_TEXTS;

export function isRefusedFor(error: unknown, reason: KnownReason): boolean {
  if (!(error instanceof ClientError || error instanceof CliError)) return false;
  const named = error instanceof ClientError ? error.reason : reasonIn(error.cause);
  return named === undefined ? RELEASED_TEXTS[reason].test(error.message) : named === reason;
}

/** The cause of an admin server's refusal is the body of its response. */
function reasonIn(body: unknown): unknown {
  return typeof body === 'object' && body !== null && 'reason' in body ? body.reason : undefined;
}
