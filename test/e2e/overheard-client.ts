/** kafkajs, and the errors that it was answered with: most it deals with itself, and only its log tells of them. */
import { createRequire } from 'node:module';
import { logLevel } from 'kafkajs';
import type { Kafka, LogEntry } from 'kafkajs';
import { until } from './deadline.ts';
import { kafkaOf } from './stock-client.ts';

const { errorCodes } = createRequire(import.meta.url)('kafkajs/src/protocol/error.js') as {
  readonly errorCodes: readonly { readonly type: string; readonly message: string }[];
};

export interface OverheardClient {
  readonly kafka: Kafka;
  /** Resolves once an answer has had this error, by kafkajs's name for it. */
  readonly hears: (type: string) => Promise<unknown>;
}

export function overheard(brokers: readonly string[]): OverheardClient {
  const heard = new Set<string>();
  const listen = ({ log }: LogEntry): void => {
    const error = errorCodes.find(({ message }) => message === log['error']);
    if (error !== undefined) heard.add(error.type);
  };
  return {
    kafka: kafkaOf(brokers, { logLevel: logLevel.DEBUG, logCreator: () => listen }),
    hears: (type) => until(`kafkajs hears ${type}`, 20_000, () => heard.has(type)),
  };
}
