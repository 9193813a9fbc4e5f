/** The image, the Compose file and the manifest, on a network with the given address families. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { parse, parseAllDocuments } from 'yaml';
import { Container, createNetwork, dockerfile, withPort } from './containers.ts';
import { checkListener, eventually, read, untilReady } from './processes.ts';

const untilHealthy = (container, words) => eventually(() => container.exec(words));

/** A client of each family is listed under the address that it has. */
async function checkClientAddresses(container, port) {
  const { ips, gateways } = container.host;
  const sockets = ips.map((ip) => connect(port, ip));
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  const expected = sockets.map((socket, at) => withPort(gateways[at], socket.localPort));
  await eventually(async () => {
    const listed = await container.exec(['flotilla', 'connection', 'list', '-o', 'json']);
    for (const address of expected) assert.ok(listed.includes(`"${address}"`), `${address} is not in ${listed}`);
  });
  for (const socket of sockets) socket.destroy();
}

async function checkCluster(containers) {
  await checkListener(containers.map(({ host }) => `${host.name}:9092`));
  await containers[0].exec(['flotilla', 'cluster', 'status']);
  await checkClientAddresses(containers[0], 9092);
}

/** With workers, whose supervisor listens on the shared port. */
export async function checkImage(families) {
  const [host] = createNetwork(families, ['flotilla']);
  const container = new Container(host, {
    FLOTILLA_NODE_ID: '1',
    FLOTILLA_ADVERTISED_HOST: host.ips[0],
    FLOTILLA_WORKERS: '2',
    FLOTILLA_PROTOCOLS: 'beanstalk',
  });
  await untilHealthy(container, JSON.parse(/^HEALTHCHECK .*\n\s*CMD (.*)$/m.exec(dockerfile)[1]));
  for (const ip of host.ips) for (const port of [9644, 9645]) await untilReady(withPort(ip, port));
  await checkClientAddresses(container, 11300);
  await container.exec(['flotilla', 'topic', 'create', 'orders']);
  await container.stop();
}

/** As Docker does, it forwards an IPv4 address only to an IPv4 address. */
async function publish(mapping, { ips }) {
  const [, address, outer, inner] = /^\[?(.*?)\]?:(\d+):(\d+)$/.exec(mapping);
  const ip = ips.find((each) => each.includes(':') === address.includes(':'));
  assert.ok(ip !== undefined, `${mapping} cannot be published on this network`);
  const proxy = createServer((socket) => {
    const target = connect(Number(inner), ip);
    socket.on('error', () => target.destroy());
    target.on('error', () => socket.destroy());
    socket.pipe(target).pipe(socket);
  });
  await once(proxy.listen(Number(outer), address), 'listening');
  return { proxy, address: `${address}:${outer}` };
}

export async function checkCompose(families) {
  const variables = families.includes(4) ? {} : { HOST_LOOPBACK: '[::1]' };
  const interpolate = (_key, value) =>
    typeof value === 'string'
      ? value.replaceAll(/\$\{(\w+):-(.*?)\}/g, (_, name, unset) => variables[name] ?? unset)
      : value;
  const { services } = parse(read('docker/compose.yaml'), interpolate, { merge: true });
  const hosts = createNetwork(families, Object.keys(services));
  const published = await Promise.all(hosts.map((host) => publish(services[host.name].ports[0], host)));
  const containers = hosts.map((host) => new Container(host, services[host.name].environment));
  for (const each of containers) await untilHealthy(each, services[each.host.name].healthcheck.test.slice(1));
  await checkCluster(containers);
  await checkListener(published.map(({ address }) => address));
  await Promise.all(containers.map((each) => each.stop()));
  for (const { proxy } of published) proxy.close();
}

export async function checkStatefulSet(families) {
  const { metadata, spec } = parseAllDocuments(read('kubernetes/flotilla.yaml'))
    .map((each) => each.toJS())
    .find(({ kind }) => kind === 'StatefulSet');
  const [template] = spec.template.spec.containers;
  const names = Array.from(
    { length: spec.replicas },
    (_, at) => `${metadata.name}-${at}.${spec.serviceName}.staging.svc`,
  );
  const hosts = createNetwork(families, names);
  const pods = hosts.map((host, at) => {
    const fields = {
      'metadata.name': `${metadata.name}-${at}`,
      'metadata.namespace': 'staging',
      "metadata.labels['apps.kubernetes.io/pod-index']": String(at),
      // Empty before Kubernetes 1.35.
      "metadata.labels['topology.kubernetes.io/zone']": ['zone-a', 'zone-b', ''][at],
    };
    const env = {};
    for (const { name, value, valueFrom } of template.env)
      env[name] = value?.replaceAll(/\$\((\w+)\)/g, (_match, key) => env[key]) ?? fields[valueFrom.fieldRef.fieldPath];
    return new Container(host, env);
  });
  // Either family may be the one that the kubelet probes.
  for (const ip of hosts.flatMap(({ ips }) => ips))
    await untilReady(withPort(ip, 9644), template.readinessProbe.httpGet.path);
  const brokers = await (await fetch(`http://${names[0]}:9644/v1/brokers`)).json();
  assert.deepEqual(new Set(brokers.map(({ rack }) => rack)), new Set(['zone-a', 'zone-b', null]));
  await checkCluster(pods);
  await Promise.all(pods.map((pod) => pod.stop()));
}
