/** The manifests' NetworkPolicy against the ports of a node with workers, and what the secured manifest adds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { nodeConfig, openListeners, PASSWORD_PROTOCOLS, plaintextLogins } from '../../src/config/index.ts';
import { readSettings, SETTINGS, workerSettings } from '../../src/config/index.ts';

function manifest(name) {
  const text = readFileSync(join(import.meta.dirname, '../../deploy/kubernetes', name), 'utf8');
  const objects = parseAllDocuments(text).map((each) => each.toJS());
  const { template } = objects.find(({ kind }) => kind === 'StatefulSet').spec;
  return { objects, template, policy: objects.find(({ kind }) => kind === 'NetworkPolicy').spec };
}

/** Of pod 0, with the variables of the image. */
function workersOf({ spec }, count, protocols) {
  const environment = { FLOTILLA_HOST: '::', FLOTILLA_DATA_DIR: '/data' };
  for (const { name, value = '0' } of spec.containers[0].env)
    environment[name] = value.replaceAll(/\$\((\w+)\)/g, (_match, key) => environment[key]);
  const read = readSettings({ file: null, environment, flags: [`protocols=${protocols}`] });
  expect(read.problems ?? read.warnings).toEqual([]);
  const plan = { count, memoryBytes: count * 2 ** 30 };
  const { config } = nodeConfig(read);
  return Array.from({ length: count }, (_, worker) => nodeConfig(workerSettings(read, config, plan, worker)).config);
}

const selects = ({ matchLabels }, labels) => Object.entries(matchLabels).every(([key, value]) => labels[key] === value);

function admits({ ingress }, labels, target) {
  return ingress.some(
    ({ from, ports }) =>
      (from?.some(({ podSelector }) => selects(podSelector, labels)) ?? true) &&
      (ports?.some(({ port, endPort = port }) => port <= target && target <= endPort) ?? true),
  );
}

describe.each(['flotilla.yaml', 'flotilla-secure.yaml'])('%s', (name) => {
  it.each([4, SETTINGS.workers.kind.most])('closes only the peer ports of %i workers, and only to others', (count) => {
    const { template, policy } = manifest(name);
    const { labels } = template.metadata;
    expect([selects(policy.podSelector, labels), policy.policyTypes]).toEqual([true, ['Ingress']]);
    const workers = workersOf(template, count, 'all');
    const peers = workers.map(({ peer }) => peer.port);
    const others = workers.flatMap((each) =>
      [...each.listeners, each.admin, ...each.protocols].map(({ port }) => port),
    );
    expect(new Set(peers).size).toBe(count);
    expect([...peers, ...others].filter((port) => !admits(policy, labels, port))).toEqual([]);
    expect([...peers, ...others].filter((port) => !admits(policy, { app: 'other' }, port))).toEqual(peers);
    expect(workers.flatMap(({ missingSettings }) => missingSettings)).toEqual([]);
  });
});

it('the secured manifest leaves no port open, and differs in nothing else', () => {
  const [plain, secured] = [manifest('flotilla.yaml'), manifest('flotilla-secure.yaml')];
  const [config] = workersOf(secured.template, 1, PASSWORD_PROTOCOLS.join());
  expect(openListeners(new Map(config.settings.map(({ key, value }) => [key, value])))).toEqual([]);
  expect(plaintextLogins(config, config.security.mechanisms, true)).toEqual([]);
  const [[own], [model]] = [secured.template.spec.containers, plain.template.spec.containers];
  expect(own.readinessProbe.httpGet.scheme).toBe('HTTPS');
  own.env.length = model.env.length;
  own.volumeMounts.length = model.volumeMounts.length;
  expect(secured.objects).toMatchObject(plain.objects);
});
