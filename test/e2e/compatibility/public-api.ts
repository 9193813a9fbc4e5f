/** Describes the public API of a build as sorted lines, one fact each, by inspecting its package and running a node. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runCommand } from '../command.ts';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import { withConsumer } from '../stock-client.ts';
import { programOf } from './builds.ts';
import { exportedNames } from './exported-names.ts';

export const API_SNAPSHOT = 'test/fixtures/public-api.txt';

const QUERIES = [
  'topic list',
  'topic describe t',
  'topic describe missing',
  'topic create t',
  'topic list --no-such-flag',
  'consume t',
  'cluster status',
  'cluster quorum',
  'partition describe t 0',
  'partition elect t 0',
  'group list',
  'group describe g',
  'config show topic t',
  'config show node 1',
];
const CHANGES = ['group delete g', 'topic alter t -p 2', 'topic delete t'];
const ROUTES = [
  '/healthz',
  '/readyz',
  '/metrics',
  '/v1/status',
  '/v1/quorum',
  '/v1/brokers',
  '/v1/topics',
  '/v1/config',
  '/v1/hosted',
  '/v1/hosted/t',
  '/v1/partitions/t/0',
  '/v1/partitions/t/9',
  '/v1/partitions/t/0/accept-loss',
];

const load = (build: string, path: string) => import(pathToFileURL(join(build, path)).href);

export function readSnapshot(): string[] {
  return readFileSync(API_SNAPSHOT, 'utf8').split('\n').filter(Boolean);
}

export async function publicApi(build: string): Promise<string[]> {
  return [...new Set([...(await packageFacts(build)), ...(await clusterFacts(build))])].sort();
}

async function packageFacts(build: string): Promise<string[]> {
  const { bin, exports } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8'));
  const { buildProgram } = await load(build, 'dist/lib/src/cli/program.js');
  const { EXIT } = await load(build, 'dist/lib/src/cli/exit-code.js');
  const { SETTINGS } = await load(build, 'dist/lib/src/config/index.js');
  const chaosHelp = await Promise.all(
    ['run', 'replay', 'mutants', 'exec', 'live', 'damage', 'explore', 'check'].map((command) =>
      runCommand(['chaos', command, '--help'], { program: programOf(build) }),
    ),
  );
  return [
    ...Object.keys(bin).map((name) => `bin ${name}`),
    ...Object.entries(exports).flatMap(([entry, { types }]) =>
      types === undefined
        ? `export ${entry}`
        : exportedNames(join(build, types)).map((name) => `export ${entry} ${name}`),
    ),
    ...commandFacts(
      buildProgram(() => undefined),
      'command',
    ),
    ...chaosHelp.flatMap(({ stdout }) => stdout.match(/--[a-z-]+/g)).map((flag) => `command flotilla chaos ${flag}`),
    ...Object.entries(EXIT).map(([name, code]) => `exit ${name} ${code}`),
    ...Object.entries(SETTINGS).flatMap(([key, { kind }]) =>
      (kind.choices ?? [kind.kind]).map((value) => `setting ${key} ${value}`),
    ),
  ];
}

function commandFacts(command, parent: string): string[] {
  const path = `${parent} ${command.name()}`;
  return [
    path,
    ...command.registeredArguments.map((_, index) => `${path} <argument ${index + 1}>`),
    ...command.options.flatMap(({ short, long, required }) =>
      [short, long].filter(Boolean).map((flag) => `${path} ${flag}${required ? ' <value>' : ''}`),
    ),
    ...command.commands.flatMap((child) => commandFacts(child, path)),
  ];
}

/** The path of every key. Lists of configs also give the name of each config. */
function jsonFacts(path: string, value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => jsonFacts(`${path}[]`, item));
  if (typeof value !== 'object' || value === null) return [];
  const facts = Object.entries(value).flatMap(([key, inner]) => [
    `${path}.${key}`,
    ...jsonFacts(`${path}.${key}`, inner),
  ]);
  return 'key' in value && 'source' in value ? [...facts, `${path}.key=${value.key}`] : facts;
}

function metricFacts(text: string): string[] {
  const types = [...text.matchAll(/^# TYPE (.+)$/gm)].map(([, type]) => `metric ${type}`);
  const labels = [...text.matchAll(/^(\w+)\{(.+)\}/gm)].flatMap(([, name, pairs]) =>
    [...pairs.matchAll(/(\w+)="/g)].map(([, label]) => `metric ${name} label ${label}`),
  );
  // These exist only while a client is busy. test/protocols/http/node-load.slow.test.ts checks them.
  return [...types, ...labels].filter((fact) => !/^metric flotilla_client_(loop|wait)_ratio /.test(fact));
}

async function routeFacts(admin: string, route: string): Promise<string[]> {
  const response = await fetch(admin + route);
  const text = await response.text();
  const isJson = response.headers.get('content-type').startsWith('application/json');
  return [
    `route ${route} ${response.status}`,
    ...(isJson ? jsonFacts(`route ${route} `, JSON.parse(text)) : metricFacts(text)),
  ];
}

async function clusterFacts(build: string): Promise<string[]> {
  const program = programOf(build);
  const settings = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 };
  const cluster = await startRealCluster({ faults: false, nodes: 1, settings, program });
  const facts = [];
  const run = async (line: string, flags = ['-b', cluster.bootstrap.join()]): Promise<void> => {
    const args = [...line.split(' '), '-o', 'json', ...flags];
    const { code, stdout } = await runCommand(args, { program, input: 'value\n', milliseconds: 60_000 });
    assert.notEqual(code, null, `${line} timed out`);
    facts.push(`run ${line}: exit ${code}`, ...(code === 0 ? jsonFacts(`run ${line}: `, JSON.parse(stdout)) : []));
  };
  try {
    facts.push(...jsonFacts('run up: ', cluster.info));
    await run('topic create t -c retention.ms=-1');
    await run('produce t -k key -H name=value');
    await withConsumer(cluster.bootstrap, 'g', async (consumer) => {
      await consumer.subscribe({ topic: 't' });
      await consumer.run({ eachMessage: () => Promise.resolve() });
      await consumer.commitOffsets([{ topic: 't', partition: 0, offset: '1' }]);
      await Promise.all([run('config describe', []), ...QUERIES.map((line) => run(line))]);
    });
    for (const route of ROUTES) facts.push(...(await routeFacts(cluster.node(1).admin, route)));
    for (const line of CHANGES) await run(line);
  } finally {
    await cluster.stop();
  }
  return facts;
}
