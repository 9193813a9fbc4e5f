/** The topic resource `exchange:EXCHANGE:KEY` names one routing key. The stored name of an exchange has no colon. */
import type { Acl } from './acl.ts';

export const EXCHANGE_RESOURCE = 'exchange:';

export interface ExchangeResource {
  /** The resource of the whole exchange. */
  readonly exchange: string;
  readonly key: string | null;
}

export const keyResource = (exchange: string, key: string): string => `${exchange}:${key}`;

/** `>` is ActiveMQ's wildcard for the rest of a name. */
export const isWildcardWord = (word: string): boolean => word === '*' || word === '#' || word === '>';

/** Null if it names neither an exchange nor a key. */
export function parseExchangeResource(name: string): ExchangeResource | null {
  if (!name.startsWith(EXCHANGE_RESOURCE)) return null;
  const at = name.indexOf(':', EXCHANGE_RESOURCE.length);
  return at < 0 ? { exchange: name, key: null } : { exchange: name.slice(0, at), key: name.slice(at + 1) };
}

/** Why an ACL on a routing key would not do what it says. Null if it would, and for any other ACL. */
export function invalidKeyAcl({ resourceType, name }: Acl): string | null {
  const resource = resourceType === 'topic' ? parseExchangeResource(name) : null;
  if (resource?.key == null) return null;
  if (/^exchange:(?:(?:q--.+--)?amq\.default)?$/.test(resource.exchange))
    return 'the keys of the default exchange are queue names: put the ACL on the queue';
  const wildcard = resource.key.split('.').find(isWildcardWord);
  return wildcard === undefined ? null : `the ${wildcard} in "${name}" would not act as a wildcard: use a prefixed ACL`;
}
