/** The CLI acts on the reason that a node names, and on the text only where an older node names none. */
import { describe, expect, it } from 'vitest';
import { CliError } from '../../src/cli/exit-code.ts';
import { isRefusedFor } from '../../src/cli/refusal-reason.ts';
import { refusal } from '../../src/client/client-error.ts';

const onKafkaPort = (text, reason) => refusal(42, 'request', text, reason);
const onAdminPort = (error, reason) => new CliError(65, error, '', { cause: { error, reason } });

describe.each([
  ['broker-alive', onKafkaPort, 'broker 4 is alive; stop it first'],
  ['no-loss', onAdminPort, 'node 3 leads it: there is no loss to accept'],
  ['source-config', onKafkaPort, 'topic t: its config cannot be copied: bad; the mirror can be told to ignore it'],
  ['source-topics', onKafkaPort, 'topic jobs: it is a queue'],
  ['source-failed', onKafkaPort, 'source: node1:1: connection refused'],
  [
    'has-read-only-topics',
    onKafkaPort,
    'mirror m has 2 read-only topics: promote it to keep them, or delete them with it',
  ],
])('%s', (reason, refused, releasedText) => {
  it('is recognised by its reason, whatever the text', () => {
    expect(isRefusedFor(refused('other words', reason), reason)).toBe(true);
    expect(isRefusedFor(refused(releasedText, 'another-reason'), reason)).toBe(false);
  });

  it('is recognised by the text of a node that names no reason', () => {
    expect(isRefusedFor(refused(releasedText), reason)).toBe(true);
    expect(isRefusedFor(refused('other words'), reason)).toBe(false);
    expect(isRefusedFor(new Error(releasedText), reason)).toBe(false);
  });
});
