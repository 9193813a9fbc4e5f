/** The fields of a JMS message in terms of record headers. JMS priorities run from 0 to 9, the highest first. */
import { DEFAULT_PRIORITY, HEADERS } from './header-names.ts';

export const JMS_DEFAULT_PRIORITY = 4;

/** The headers that a selector means by these names. */
export const JMS_FIELDS: ReadonlyMap<string, string> = new Map([
  ['JMSCorrelationID', 'correlation-id'],
  ['JMSType', 'type'],
  ['JMSXGroupID', HEADERS.orderKey],
  ['JMSPriority', HEADERS.priority],
]);

export function fromJmsPriority(priority: number): number {
  return DEFAULT_PRIORITY + JMS_DEFAULT_PRIORITY - priority;
}

export function toJmsPriority(priority: number): number {
  return Math.min(9, Math.max(0, DEFAULT_PRIORITY + JMS_DEFAULT_PRIORITY - priority));
}
