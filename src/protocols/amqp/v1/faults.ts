/** The faults that several parts of the adapter send, and the error condition for each routing error. */
import type { RoutingError, RoutingErrorCode } from '../../../queue/routing/index.ts';
import { noSessionMemory } from '../../../server/index.ts';
import { Fault } from './codec/values.ts';
import type { Condition } from './codec/values.ts';

const CONDITIONS: Readonly<Record<RoutingErrorCode, Condition>> = {
  'not-found': 'not-found',
  denied: 'unauthorized-access',
  exclusive: 'resource-locked',
  locked: 'resource-locked',
  conflict: 'precondition-failed',
  invalid: 'invalid-field',
  'too-large': 'link:message-size-exceeded',
  stale: 'illegal-state',
  full: 'resource-limit-exceeded',
  unsupported: 'not-implemented',
  unavailable: 'internal-error',
};

export const faultOf = ({ code, message }: RoutingError): Fault => new Fault(CONDITIONS[code], message);
export const unsupported = (what: string): Fault => new Fault('not-implemented', `${what} is not supported`);
export const noMemory = (what: string): Fault => new Fault('resource-limit-exceeded', noSessionMemory(what));

/** A client's text, for an error message. */
export const quoted = (text: string): string => JSON.stringify(text.slice(0, 255));
