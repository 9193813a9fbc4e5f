/** Listener settings, and Kafka's server.properties. */
import { expect, it } from 'vitest';
import { nodeConfig, openListeners, plaintextLogins, readSettings } from '../../src/config/index.ts';

function configure(lines) {
  const properties = new Map(
    `broker.id=1 log.dirs=d ${lines}`
      .trim()
      .split(/\s+/)
      .map((line) => line.split('=')),
  );
  const read = readSettings({ file: { name: 's', properties }, environment: {}, flags: [] });
  return read.kind === 'invalid' ? read : { ...nodeConfig(read), warnings: read.warnings };
}

it('advertises remapped ports', () => {
  const { config } = configure(
    'host=0.0.0.0 advertised.host=a advertised.kafka.port=1 advertised.peer.port=2 advertised.admin.port=3',
  );
  const ports = [...config.listeners, config.peer, config.admin];
  expect(ports.map(({ port }) => port)).toEqual([9092, 9192, 9644]);
  expect(ports.map(({ advertised }) => advertised)).toEqual([1, 2, 3].map((port) => ({ host: 'a', port })));
});

it('translates a KRaft configuration and lists what it does not use', () => {
  const { config, warnings } =
    configure(`process.roles=broker,controller controller.quorum.bootstrap.servers=localhost:9093
    listeners=plaintext://:9092,CONTROLLER://:9093 advertised.listeners=PLAINTEXT://[::1]:1,CONTROLLER://localhost:9093
    controller.listener.names=CONTROLLER listener.security.protocol.map=CONTROLLER:SSL inter.broker.listener.name=PLAINTEXT
    ssl.keystore.type=PEM ssl.keystore.location=k ssl.truststore.type=PEM ssl.truststore.location=t
    log.retention.hours=1 log.retention.minutes=2 num.io.threads=8 min.insync.replicas=2 auto.create.topics.enable=FALSE`);
  expect(config).toMatchObject({
    listeners: [{ name: 'PLAINTEXT', host: '0.0.0.0', advertised: { host: '::1', port: 1 }, tls: null }],
    peer: {
      host: '0.0.0.0',
      port: 9093,
      tls: { acceptsPlaintext: false, files: { certificate: 'k', key: 'k', ca: 't' } },
    },
    admin: { host: '127.0.0.1' },
    topics: { retentionMs: 120_000 },
    autoCreateTopics: false,
  });
  expect(warnings).toEqual([
    expect.stringContaining('min.insync.replicas=2'),
    expect.stringMatching(/: num.io.threads$/),
  ]);
});

it.each([
  ['listeners=a:1', 'is not NAME://host:port'],
  ['listeners=A://a:1', 'A has no security protocol'],
  ['listeners=PLAINTEXT://:1', 'give it a host in advertised.listeners'],
  ['listeners=PLAINTEXT://a:1,plaintext://a:2', 'listed twice'],
  ['listeners=PLAINTEXT://a:9644', 'are both 9644'],
  ['listeners=PLAINTEXT://a:1 kafka.port=2', 'listeners replaces it'],
  ['listeners=PLAINTEXT://a:1 security.protocol=SSL', 'cannot be combined'],
  ['advertised.listeners=B://a:1', 'B is not in listeners'],
  ['listeners=SSL://a:1', 'set ssl.certificate.location'],
  ['peer.tls=require ssl.certificate.location=c', 'set ssl.ca.location'],
  ['ssl.client.auth=required', 'there is no SSL listener'],
  ['admin.ssl.client.auth=required', 'set admin.tls=true'],
  ['listener.name.plaintext.ssl.client.auth=required', 'is not an SSL or SASL_SSL listener'],
  ['ssl.keystore.location=a.jks', 'convert it to PEM'],
  ['ssl.keystore.password=hunter2', 'ssl.keystore.password'],
  ['listener.name.a.plain.sasl.jaas.config=hunter2', 'is not supported'],
  ['authorizer.class.name=com.example.Own', 'is not supported'],
  ['peer.tsl=require', 'did you mean peer.tls'],
  ['security.inter.broker.protocol=SASL_SSL', 'set peer.tls=require'],
  ['controller.quorum.bootstrap.servers=a:1,b:1', 'set voters'],
  ['process.roles=broker,controller controller.listener.names=C', 'one of the listeners'],
  ['log.dirs=a,b', 'a node uses one'],
  ['log.cleanup.policy=compact', 'flotilla config set'],
])('refuses %s', (lines, problem) => {
  const text = configure(lines).problems.join('\n');
  expect(text).toContain(problem);
  expect(text).not.toContain('hunter2');
});

it.each([
  ['host=a', 30_000],
  ['', 8000],
  ['election.compare.wait.ms=30000', 30_000],
])('with "%s", waits %i ms to compare logs', (lines, expected) => {
  expect(configure(lines).config.timing.compareWait).toBe(expected);
});

it('finds ports that take passwords without TLS', () => {
  const fixes = (lines, mechanism = 'PLAIN', hasUsers = false) =>
    plaintextLogins(configure(lines).config, [mechanism], hasUsers).map((finding) => finding.split('; ')[1]);
  const secured = 'host=a ssl.certificate.location=c security.protocol=SASL_SSL';
  expect(fixes(`${secured} admin.tls=true protocols=all,rabbitmq-management,schema-registry`)).toEqual(
    ['amqp', 'rabbitmq-management', 'schema-registry', 'stomp'].map((name) => `set ${name}.tls=true`),
  );
  expect(fixes(`${secured} admin.tls=allow`)).toEqual(['set admin.tls=true']);
  expect(fixes('host=a security.protocol=SASL_PLAINTEXT')).toContain('use SASL_SSL');
  expect(fixes('host=a security.protocol=SASL_PLAINTEXT', 'SCRAM-SHA-512')).not.toContain('use SASL_SSL');
  expect(fixes('security.protocol=SASL_PLAINTEXT protocols=all')).toEqual([]);
  expect(fixes('host=a protocols=amqp')).toEqual([]);
  expect(fixes('host=a protocols=amqp', 'PLAIN', true)).toContain('set amqp.tls=true');
});

it('finds ports that are open to the network', () => {
  const open = (lines) =>
    openListeners(new Map(configure(lines).config.settings.map(({ key, value }) => [key, value])));
  const tls = 'host=a ssl.certificate.location=c ssl.ca.location=c security.protocol=SSL admin.tls=true';
  expect(open('')).toEqual([]);
  expect(open('host=a')).toHaveLength(3);
  expect(open('protocols=rocketmq rocketmq.host=a')[0]).toMatch(/set rocketmq.credentials.file/);
  expect(open('protocols=rocketmq rocketmq.host=a rocketmq.credentials.file=keys')).toEqual([]);
  expect(open('protocols=amqp,stomp amqp.host=a stomp.host=a')).toEqual([expect.stringMatching(/^the stomp port/)]);
  expect(open('protocols=amqp amqp.host=a amqp.guest.loopback.only=false')).toHaveLength(1);
  expect(open(`${tls} peer.tls=prefer`)).toHaveLength(3);
  expect(open(`${tls} peer.tls=require ssl.client.auth=required admin.ssl.client.auth=required`)).toEqual([]);
});
