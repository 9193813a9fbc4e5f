/** How a command ends, and the Java exception that a refusal becomes. Only the class names in this file are ever sent to a client. */
import type { RoutingErrorCode } from '../../queue/routing/index.ts';

type Code = RoutingErrorCode | 'login' | 'client-id' | 'selector' | 'destination' | 'rolled-back';

export interface Refusal {
  readonly kind: 'error';
  readonly code: Code;
  readonly message: string;
  /** The client's view of its messages can no longer be trusted, so the connection must end. */
  readonly isFatal?: boolean;
}

export type Outcome = { readonly kind: 'ok' } | Refusal;
export const DONE: Outcome = { kind: 'ok' };

/** A plain promise holds up the later commands of the connection. One in `overlapping` does not. */
export type Step = Outcome | Promise<Outcome> | { readonly kind: 'overlapping'; readonly outcome: Promise<Outcome> };

export const overlapping = (outcome: Promise<Outcome>): Step => ({ kind: 'overlapping', outcome });
export const refusal = (code: Code, message: string): Refusal => ({ kind: 'error', code, message });
export const unsupported = (what: string): Refusal => refusal('unsupported', `${what} is not supported`);

export async function firstRefusal(outcomes: readonly Promise<Outcome>[]): Promise<Outcome> {
  return (await Promise.all(outcomes)).find(({ kind }) => kind === 'error') ?? DONE;
}

/** A client's text, for an error message. */
export const quoted = (text: string): string => JSON.stringify(text.slice(0, 255));

/** Clients that use Jakarta's packages translate these names. */
const CLASSES: Readonly<Partial<Record<Code, string>>> = {
  login: 'java.lang.SecurityException',
  denied: 'java.lang.SecurityException',
  'client-id': 'javax.jms.InvalidClientIDException',
  selector: 'javax.jms.InvalidSelectorException',
  destination: 'javax.jms.InvalidDestinationException',
  'not-found': 'javax.jms.InvalidDestinationException',
  full: 'javax.jms.ResourceAllocationException',
  'rolled-back': 'javax.jms.TransactionRolledBackException',
};

export function exceptionOf({ code, message }: Refusal): { readonly className: string; readonly message: string } {
  return { className: CLASSES[code] ?? 'javax.jms.JMSException', message };
}
