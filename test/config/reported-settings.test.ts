/** What a node reports of its settings. */
import { expect, it } from 'vitest';
import { whyInsecure } from '../../src/cluster/metadata/index.ts';
import { nodeConfig, readSettings, reportedSettings } from '../../src/config/index.ts';

const CERTIFICATES = 'ssl.certificate.location=c ssl.ca.location=c';

function report(...flags) {
  const read = readSettings({ file: null, environment: {}, flags: ['node.id=1', 'data.dir=/data', ...flags] });
  return reportedSettings(nodeConfig(read).config);
}

it('leaves out defaults, addresses and secrets', () => {
  const flags = ['flush=always', 'host=a', 'kafka.port=1', 'bootstrap.user=admin', 'bootstrap.password=secret'];
  expect(report(...flags)).toEqual({ values: {}, retention: {}, guards: [], anonymous: expect.anything() });
  const listeners = report('listeners=IN://a:1,PLAINTEXT://b:2', 'listener.security.protocol.map=IN:SASL_PLAINTEXT');
  expect(listeners).toMatchObject({ guards: [] });
  expect(listeners.values).toEqual({
    listeners: 'IN://HOST:PORT,PLAINTEXT://HOST:PORT',
    'listener.security.protocol.map': 'IN:SASL_PLAINTEXT',
  });
});

it('reports the size limits of the protocols that are served', () => {
  const { values } = report('protocols=amqp', 'amqp.max.message.bytes=1KiB', 'stomp.max.message.bytes=1KiB');
  expect(values).toEqual({ protocols: 'amqp', 'amqp.max.message.bytes': '1024' });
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
  ['protocols=none', 'beanstalk.tls=mutual beanstalk.principal=User:a rocketmq.credentials.file=a'],
  ['protocols=rocketmq rocketmq.credentials.file=a', 'protocols=rocketmq rocketmq.credentials.file=b'],
  [
    `${CERTIFICATES} protocols=rocketmq rocketmq.tls=true`,
    `${CERTIFICATES} protocols=rocketmq rocketmq.tls=true rocketmq.grpc.tls=true`,
  ],
])('%s equals %s', (one, other) => {
  expect(report(...one.split(/ (?=[a-z])/))).toEqual(report(...other.split(/ (?=[a-z])/)));
});

it('shortens a long value, and still tells it from another', () => {
  const [one, other] = ['a', 'b'].map((last) => report(`super.users=User:${'x'.repeat(5000)}${last}`).values);
  expect(one['super.users'].length).toBeLessThan(1100);
  expect(one).not.toEqual(other);
});

const SASL = 'security.protocol=SASL_SSL';
const WITH_LOCAL = 'listeners=SASL_SSL://a:1,PLAINTEXT://127.0.0.1:2';
const BEANSTALK = `${SASL} protocols=beanstalk`;

/** Why a node with `own` may not join one with `member`. Both listen on the network, unless they set `host`. */
function refusalOf(member, own) {
  const reportOf = (text) => report(...`${CERTIFICATES} host=a ${text}`.trim().split(' '));
  const settings = { ...reportOf(member), follows: [], differs: [] };
  const image = { brokers: new Map([[1, { node: 1, directory: 'old', settings }]]), clusterConfigs: new Map() };
  return whyInsecure(image, { node: 2, directory: 'new' }, reportOf(own));
}

it.each([
  [`${BEANSTALK} beanstalk.tls=mutual`, BEANSTALK, /on the beanstalk port; .* add beanstalk.tls=mutual$/],
  [`${BEANSTALK} host=127.0.0.1 beanstalk.tls=mutual`, `${BEANSTALK} host=127.0.0.1`, /add beanstalk.tls=mutual$/],
  [`${BEANSTALK} beanstalk.host=127.0.0.1`, BEANSTALK, /settings, bind the beanstalk port to 127.0.0.1$/],
  [SASL, BEANSTALK, /on the beanstalk port; .* remove protocols$/],
  [
    `${SASL} authorizer=true super.users=User:a`,
    `${BEANSTALK} authorizer=true super.users=User:a beanstalk.principal=User:a`,
    /on the beanstalk port/,
  ],
  ['protocols=rocketmq rocketmq.credentials.file=a', 'protocols=rocketmq', /add rocketmq.credentials.file=PATH$/],
  [
    'protocols=rocketmq rocketmq.tls=mutual',
    'protocols=rocketmq rocketmq.tls=mutual rocketmq.grpc.tls=true',
    /grpc port/,
  ],
  ['protocols=stomp stomp.tls=mutual', 'protocols=stomp stomp.tls=true', /add stomp.tls=mutual$/],
  ['admin.tls=true admin.ssl.client.auth=required', 'admin.tls=true', /add admin.ssl.client.auth=required$/],
  [`${WITH_LOCAL} admin.api=off`, `${WITH_LOCAL} admin.api=read-only`, /add admin.api=off$/],
  [`${WITH_LOCAL} admin.api=read-only`, WITH_LOCAL, /add admin.api=read-only$/],
  ['peer.tls=require', 'peer.tls=prefer', /on the peer port; .* add peer.tls=require$/],
  [WITH_LOCAL, '', /does not require logins/],
  [
    WITH_LOCAL,
    'listeners=SASL_SSL://a:1,PLAINTEXT://a:2',
    /settings, bind the listeners without a login to 127.0.0.1$/,
  ],
  [SASL, WITH_LOCAL, /on the kafka port/],
])('members with %s refuse a new node with %s', (member, own, reason) => {
  expect(refusalOf(member, own)).toMatch(reason);
  expect(refusalOf(member, member)).toBeNull();
});

it.each([
  ['', 'protocols=all,openwire,schema-registry'],
  ['host=127.0.0.1 protocols=all', 'protocols=all'],
  ['protocols=amqp', 'protocols=amqp amqp.guest.loopback.only=false'],
  ['admin.api=off', ''],
  ['protocols=rocketmq rocketmq.credentials.file=a', ''],
  ['listeners=SASL_SSL://a:1,PLAINTEXT://a:2', ''],
  [SASL, `${SASL} protocols=amqp,stomp,rocketmq,openwire,schema-registry,rabbitmq-management`],
  [SASL, `${BEANSTALK} beanstalk.host=127.0.0.1`],
  [SASL, `${BEANSTALK} beanstalk.tls=mutual`],
  [`${SASL} authorizer=true`, `${BEANSTALK} authorizer=true beanstalk.principal=User:jobs`],
  [`${SASL} admin.api=off admin.tls=true admin.ssl.client.auth=required`, SASL],
  [`${BEANSTALK} beanstalk.tls=mutual`, SASL],
  [WITH_LOCAL, SASL],
  [SASL, 'security.protocol=SSL ssl.client.auth=required'],
])('members with "%s" admit a new node with "%s"', (member, own) => {
  expect(refusalOf(member, own)).toBeNull();
});
