/** The destinations of OpenWire's clients: composite ones, wildcards, and the names that the Java client can parse. */
import { destinationOfReplyTo, keyOf, NAME_BYTES_MAX, qualified } from '../../queue/activemq/index.ts';
import type { Destination } from './codec/index.ts';
import { quoted, refusal } from './outcome.ts';
import type { Refusal } from './outcome.ts';

export {
  destinationOfQueue,
  exchangeOf,
  isTemporary,
  isTopic,
  keyOf,
  storedReplyTo,
} from '../../queue/activemq/index.ts';

const PARTS_MAX = 100;

export const describe = ({ kind, name }: Destination): string => quoted(`${kind}://${name}`);

/** The parts of a composite destination such as `a,topic://b`, or else the destination itself. */
export function partsOf(destination: Destination): Destination[] | Refusal {
  const refuse = (problem: string): Refusal =>
    refusal('destination', `the destination ${describe(destination)} ${problem}`);
  const names = new Set(destination.name.split(',').map((name) => name.trim()));
  names.delete('');
  if (names.size === 0 || names.size > PARTS_MAX) return refuse(`must have 1 to ${PARTS_MAX} names`);
  const parts = [...names].map((text) => qualified(text, destination.kind));
  const isValid = parts.every((part) => part.name !== '' && Buffer.byteLength(keyOf(part)) <= NAME_BYTES_MAX);
  return isValid ? parts : refuse(`needs a name of 1 to ${NAME_BYTES_MAX} bytes`);
}

/** `*` matches one word, and `>` the rest of the name. */
export function matchesWildcard(pattern: string, name: string): boolean {
  const [wanted, words] = [pattern.split('.'), name.split('.')];
  const rest = wanted.indexOf('>');
  const fixed = rest < 0 ? wanted : wanted.slice(0, rest);
  const fits = rest < 0 ? words.length === fixed.length : words.length >= fixed.length;
  return fits && fixed.every((word, at) => word === '*' || word === words[at]);
}

/** Null for text that a client would not take for a name. The Java client drops its connection if it gets one. */
export function replyDestination(stored: string): Destination | null {
  const destination = destinationOfReplyTo(stored);
  return isSendable(destination) ? destination : null;
}

/** Other protocols allow names that the Java client cannot parse. */
export function isSendable(destination: Destination): boolean {
  return (
    /^[\w.:-]{1,200}$/.test(destination.name) ||
    (!/[?\p{Cc}]/u.test(destination.name) && Array.isArray(partsOf(destination)))
  );
}
