/** `npm run task -- library:calls` has a script for every documented call. */
import { expect, it } from 'vitest';
import { documentedCalls, scripts, SCRIPTS, signalExamples } from '../e2e/library-calls/documented.ts';

it.each(Object.entries(documentedCalls()))('the %s scripts make every documented call', (prefix, calls) => {
  const own = scripts().filter(({ name }) => name.startsWith(prefix));
  const missing = calls.filter((call) => !own.some(({ code }) => new RegExp(`\\.${call}\\b|\\b${call}\\(`).test(code)));
  expect(calls).not.toEqual([]);
  expect(missing, `add them to ${SCRIPTS}/${prefix}*`).toEqual([]);
});

it('no script forces its exit', () => {
  expect(scripts().filter(({ code }) => code.includes('process.exit'))).toEqual([]);
});

it('an example that handles SIGINT or SIGTERM handles both', () => {
  const partial = signalExamples().filter(({ code }) => !code.includes("'SIGINT'") || !code.includes("'SIGTERM'"));
  expect(partial.map(({ name }) => name)).toEqual([]);
});
