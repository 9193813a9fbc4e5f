/** What a node reports of its settings. */
import { expect, it } from 'vitest';
import { nodeConfig, readSettings, reportedSettings } from '../../src/config/index.ts';

function report(...flags) {
  const read = readSettings({ file: null, environment: {}, flags: ['node.id=1', 'data.dir=/data', ...flags] });
  return reportedSettings(nodeConfig(read).config);
}

it('leaves out defaults, addresses and secrets', () => {
  const flags = ['flush=always', 'host=a', 'kafka.port=1', 'bootstrap.user=admin', 'bootstrap.password=secret'];
  expect(report(...flags)).toEqual({ values: {}, retention: {}, guards: [] });
  const listeners = report('listeners=IN://a:1,PLAINTEXT://b:2', 'listener.security.protocol.map=IN:SASL_PLAINTEXT');
  expect(listeners).toMatchObject({ guards: [] });
  expect(listeners.values).toEqual({
    listeners: 'IN://HOST:PORT,PLAINTEXT://HOST:PORT',
    'listener.security.protocol.map': 'IN:SASL_PLAINTEXT',
  });
});

it('does not count ACLs that anonymous clients bypass', () => {
  expect(report('authorizer=true').guards).toContain('acls');
  expect(report('authorizer=true', 'super.users=User:ANONYMOUS').guards).toEqual([]);
});

it('reports a retention that is set to its default', () => {
  expect(report('log.retention.ms=7d').retention).toEqual({ 'log.retention.ms': '604800000' });
});

it.each([
  ['security.protocol=SASL_PLAINTEXT', 'listeners=sasl_plaintext://a:1'],
  ['super.users=User:a;User:b', 'super.users=User:b; User:a'],
  ['protocols=amqp,stomp', 'protocols=stomp,amqp'],
  ['message.max.bytes=2MiB', 'message.max.bytes=2097152'],
  ['protocols=none', 'sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN,SCRAM-SHA-256'],
])('%s equals %s', (one, other) => {
  expect(report(one)).toEqual(report(other));
});

it('shortens a long value, and still tells it from another', () => {
  const [one, other] = ['a', 'b'].map((last) => report(`super.users=User:${'x'.repeat(5000)}${last}`).values);
  expect(one['super.users'].length).toBeLessThan(1100);
  expect(one).not.toEqual(other);
});
