/** The ports that `up` gives to optional protocols. */
import { expect, it } from 'vitest';
import { upLine } from '../../src/cli/commands/up.ts';
import { freePortsNeeded, nodeArguments, plaintextPorts, planCluster } from '../../src/cli/up/cluster-plan.ts';
import { PROTOCOLS } from '../../src/config/index.ts';

function plan(given, before = null) {
  const options = { nodes: 2, dataDir: '/data', temporary: false, settings: [], ...given };
  const freePorts = Array.from(
    { length: freePortsNeeded(options, before) },
    (_, index) => (before ? 6000 : 5000) + index,
  );
  return planCluster({ ...options, freePorts }, before);
}

const ports = (cluster) => upLine(cluster, 'id', 0, () => 1).nodes.map(({ beanstalk }) => beanstalk?.split(':')[1]);
const settings = ['protocols=beanstalk'];

it('follows the base port', () => {
  expect(ports(plan({}))).toEqual([undefined, undefined]);
  expect(ports(plan({ settings: ['protocols=all'] }))).toEqual(['11300', '11301']);
  expect(ports(plan({ settings, basePort: 20_000 }))).toEqual(['20200', '20201']);
  const free = plan({ settings, basePort: 0 });
  expect(ports(free)).toEqual(['5006', '5007']);
  expect(nodeArguments(free, free.nodes[1])).toContain('beanstalk.port=5007');
});

it('is remembered, and can be switched on and off later', () => {
  expect(ports(plan({}, plan({ settings, basePort: 0 })))).toEqual(['5006', '5007']);
  expect(ports(plan({ settings }, plan({ basePort: 20_000 })))).toEqual(['20200', '20201']);
  expect(ports(plan({ settings }, plan({ basePort: 0 })))).toEqual(['6006', '6007']);
  expect(ports(plan({ settings: ['protocols=none'] }, plan({ settings })))).toEqual([undefined, undefined]);
});

it('uses TLS where a secure cluster would otherwise get plain passwords', () => {
  const tlsOf = (cluster) => nodeArguments(cluster, cluster.nodes[0]).filter((each) => /^(amqp|stomp)\.tls/.test(each));
  const open = plan({ settings: ['protocols=stomp'] });
  expect([tlsOf(open), tlsOf({ ...open, secure: true })]).toEqual([[], ['stomp.tls=true']]);
});

it('names the ports that stay in plain text, and leaves none with --require-tls', () => {
  const all = ['protocols=all'];
  expect(plaintextPorts(plan({ secure: true, settings: all }))).toEqual(['beanstalk', 'rocketmq', 'rocketmq.grpc']);
  const strict = plan({ requireTls: true, settings: all });
  expect([strict.secure, plaintextPorts(strict), plaintextPorts(plan({}, strict))]).toEqual([true, [], []]);
  expect(plaintextPorts(plan({ requireTls: true, settings: ['protocols=rocketmq.grpc'] }))).toEqual([]);
  expect(plaintextPorts(plan({ requireTls: false }, strict))).toContain('beanstalk');
  expect(plan({ secure: false }, strict)).not.toHaveProperty('requireTls');
  expect(() => plan({ settings: ['stomp.tls=false', 'peer.tls=allow'] }, strict)).toThrow(
    /plain text on: peer, stomp$/,
  );
  expect(() => plan({ secure: false, requireTls: true })).toThrow(/cannot be used together/);
});

it('refuses bad settings', () => {
  expect(() => plan({ settings: ['protocols=beans'] })).toThrow(/"beans" is unknown/);
  expect(() => plan({ settings: [...settings, 'beanstalk.principal=jobs'] })).toThrow(/beanstalk.principal/);
  expect(() => plan({ settings: ['beanstalk.port=1'] })).toThrow(/managed by up/);
});

it('opens the management port only by name, with the TLS mode of the AMQP port', () => {
  const urlOf = (given) => upLine(plan(given), 'id', 0, () => 1).nodes[1].management;
  const both = ['protocols=all,rabbitmq-management'];
  expect(urlOf({ settings: ['protocols=all'] })).toBeUndefined();
  expect(urlOf({ settings: both })).toBe('http://127.0.0.1:15673');
  expect(urlOf({ settings: both, secure: true, basePort: 20_000 })).toBe('https://127.0.0.1:20451');
  expect(urlOf({ settings: [...both, 'amqp.tls=false'], secure: true })).toBe('http://127.0.0.1:15673');
  expect(urlOf({ settings: ['protocols=rabbitmq-management'], secure: true })).toBe('https://127.0.0.1:15673');
});

it("opens OpenWire only by name, on ports that STOMP's never reach", () => {
  const first = (given) => upLine(plan(given), 'id', 0, () => 1).nodes[0].openwire?.split(':')[1];
  const both = ['protocols=stomp,openwire'];
  expect(first({ settings: ['protocols=all'] })).toBeUndefined();
  expect([3, 5].map((nodes) => first({ settings: both, nodes }))).toEqual(['61616', '61618']);
  expect(first({ settings: both, basePort: 20_000 })).toBe('20150');
});

it.each([9092, 20_000])('gives every listener its own port from base port %i', (basePort) => {
  const every = [`protocols=${Object.keys(PROTOCOLS).join(',')}`];
  const all = plan({ settings: every, nodes: 9, basePort }).nodes.flatMap((node) => [
    node.kafkaPort,
    node.peerPort,
    node.adminPort,
    ...Object.values(node.protocolPorts),
  ]);
  expect(all.filter((port, at) => all.indexOf(port) !== at)).toEqual([]);
});
