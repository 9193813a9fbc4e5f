/** The first request of `connect`, and the likely cause when it fails. */
import { UNANSWERED } from './broker-link.ts';
import { ClientError } from './client-error.ts';
import type { KafkaClient } from './kafka-client.ts';

export interface SecurityInUse {
  readonly tls: boolean;
  readonly sasl: boolean;
}

/** Without `waitMs`, one attempt. With it, a node must also be ready: a starting one responds before its cluster has formed. */
export async function firstContact(kafka: KafkaClient, waitMs: number): Promise<void> {
  if (waitMs === 0) return void (await kafka.within(kafka.refresh([])));
  let last: unknown;
  const attempt = async (): Promise<void> => {
    const [found] = await Promise.allSettled([kafka.refresh([])]);
    if (found.status === 'fulfilled' && found.value.brokers.size > 0) return;
    last =
      found.status === 'rejected'
        ? found.reason
        : new ClientError('unreachable', 'the cluster has no node that is ready');
    throw last;
  };
  // The wait may end during an attempt. The one before says more than a timeout.
  await kafka.within(kafka.retry(attempt, waitMs), waitMs).catch((timeout: unknown) => {
    throw last ?? timeout;
  });
}

function likelyCause({ kind, message }: ClientError, { tls, sasl }: SecurityInUse): string | null {
  if (kind === 'refused') return null;
  if (!tls && (message.includes(UNANSWERED) || message.includes('invalid response size')))
    return 'if this is the Kafka port, it probably requires TLS: pass the tls option';
  if (message.includes('connection refused'))
    return 'if the cluster is still starting, pass the wait option or raise it';
  if (!/connection (reset|closed by)/.test(message)) return null;
  if (tls)
    return `check that the listener uses TLS, and whether it requires a client certificate${sasl ? '' : ' or the sasl option'}`;
  return sasl ? null : 'the listener probably requires a login: pass the sasl option';
}

export function withLikelyCause(error: unknown, security: SecurityInUse): unknown {
  if (!(error instanceof ClientError)) return error;
  const hint = likelyCause(error, security);
  if (hint === null) return error;
  return new ClientError(error.kind, `${error.message}; ${hint}`, { addresses: error.addresses, cause: error });
}
