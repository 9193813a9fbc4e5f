/** What is stored of the value that a handler threw. */
import { expect, it } from 'vitest';
import { describeError } from '../../src/client/queue/thrown-error.ts';
import { errorDetails } from '../../src/message/index.ts';

const causesOf = (error: unknown): string[] => errorDetails(describeError(error)).stack.split('\nCaused by: ').slice(1);

it('keeps causes, their codes and the errors of an aggregate, also behind a stack at its limit', () => {
  const refused = Object.assign(new Error('connect failed'), { code: 'ECONNREFUSED' });
  const error = new TypeError('fetch failed', { cause: new AggregateError([refused, { status: 503 }]) });
  error.stack = 'é'.repeat(9000);
  expect(describeError(error)).toMatchObject({ name: 'TypeError', message: 'fetch failed' });
  expect(causesOf(error)).toEqual(['AggregateError', 'Error: connect failed (ECONNREFUSED)', 'Error: {"status":503}']);
});

it('takes causes that are circular, endless or unreadable', () => {
  const circular = new Error('outer');
  circular.cause = new Error('inner', { cause: circular });
  const endless = (): object => Object.defineProperty(new Error('x'.repeat(5000)), 'cause', { get: endless });
  expect(causesOf(circular)).toEqual(['Error: inner']);
  expect(causesOf(endless())).toHaveLength(8);
  expect(causesOf(new Error('outer', { cause: { size: 1n } }))).toEqual(['Error: the thrown value cannot be read']);
});
