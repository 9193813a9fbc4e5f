/**
 * The documents against the code: links and commands lead somewhere, and reference tables have every row there is, as the code
 * has it. What a failure shows as expected can be copied into the page.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { TestCluster } from '../../chaos/testing.ts';
import { EXIT } from '../../src/cli/exit-code.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { describeAllowed, describeMeaning, SETTINGS } from '../../src/config/index.ts';
import type { Setting } from '../../src/config/index.ts';
import { CLUSTER_CONFIGS, describeConfigType, GROUP_CONFIGS, TOPIC_CONFIGS } from '../../src/cluster/metadata/index.ts';
import type { ConfigDefinition } from '../../src/cluster/metadata/index.ts';
import { SERVED_APIS } from '../../src/kafka-wire/index.ts';

const root = resolve(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** Paths of all documents of the project, from the root. */
function documents(): readonly string[] {
  const strangers = /^(\.|node_modules$|dist$|coverage$|flotilla-data$)/;
  const entries = readdirSync(root, { withFileTypes: true }).filter(({ name }) => !strangers.test(name));
  return entries
    .flatMap((entry) =>
      entry.isDirectory()
        ? readdirSync(join(root, entry.name), { recursive: true, encoding: 'utf8' }).map(
            (path) => `${entry.name}/${path}`,
          )
        : [entry.name],
    )
    .filter((path) => path.endsWith('.md') && !path.includes('node_modules'));
}

/** Anchors of the headings, as GitHub names them. */
function anchorsOf(text: string): readonly string[] {
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/** Links of a document within the project that lead nowhere: no such file, or no such heading in it. */
function brokenLinks(path: string, text: string): readonly string[] {
  const targets = [...text.matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, target = '']) => target);
  return targets.filter((target) => {
    const [file = '', anchor] = target.split('#');
    const found = file === '' ? path : join(dirname(path), file);
    if (!existsSync(join(root, found))) return true;
    return anchor !== undefined && !anchorsOf(file === '' ? text : read(found)).includes(anchor);
  });
}

/** `npm run x` that package.json does not have. */
function unknownScripts(text: string): readonly string[] {
  const { scripts } = JSON.parse(read('package.json')) as { readonly scripts: Readonly<Record<string, string>> };
  return [...text.matchAll(/npm run ([a-z][\w:-]*)/g)]
    .map(([, name = '']) => name)
    .filter((name) => !(name in scripts));
}

const row = (...cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
const code = (text: string): string => (text === '' ? '(empty)' : `\`${text}\``);
const codes = (texts: readonly string[]): string => texts.map(code).join(', ');
const range = (least: number, most: number): string =>
  most >= Number.MAX_SAFE_INTEGER ? `${least} or more` : `${least} to ${most}`;

/** Rows of all tables with this header, in order. */
function rowsUnder(text: string, header: string): readonly string[] {
  const tables = `${text}\n\n`.split(`${header}\n`).slice(1);
  return tables.flatMap((after) => after.slice(0, after.indexOf('\n\n')).trimEnd().split('\n').slice(1));
}

function defaultOf(value: string | null): string {
  if (value === null) return '–';
  return Number(value) >= Number.MAX_SAFE_INTEGER ? '∞' : code(value);
}

function allowedSetting(kind: Setting['kind']): string {
  if (kind.kind === 'whole')
    return `${range(kind.least, kind.most)}${kind.or === undefined ? '' : `, or ${code(kind.or)}`}`;
  // What is in angle brackets would pass for HTML.
  return kind.kind === 'choice' ? codes(kind.choices) : describeAllowed(kind).replace(/<.+>/, '`$&`');
}

function allowedConfig(type: ConfigDefinition['type']): string {
  if (type.kind === 'integer' || type.kind === 'number') return range(type.min, type.max);
  if (type.kind === 'list') return codes(type.values.concat(type.form?.name ?? []));
  return type.kind === 'choice' ? codes(type.values) : describeConfigType(type);
}

const configRow = ({ key, type, default: value, doc }: ConfigDefinition): string =>
  row(code(key), defaultOf(value), allowedConfig(type), doc);
const isQueueConfig = ({ key }: ConfigDefinition): boolean => key.startsWith('queue.');
/** These are described once for all their keys, instead of in rows. */
const isPortSetting = (key: string): boolean => /^(?!(kafka|peer|admin|advertised)\.).+\.(host|port|tls)$/.test(key);
const PRIVATE_KEYS_FROM = 21_000;
const topicDefaults = TOPIC_CONFIGS.filter(({ clusterKey }) => clusterKey !== null);

/** Page, header of the table, rows. */
const tables: readonly (readonly [page: string, header: string, rows: readonly string[]])[] = [
  [
    'docs/reference/settings.md',
    '| setting | default | allowed | meaning |',
    Object.entries<Setting>(SETTINGS)
      .filter(([key]) => !isPortSetting(key))
      .map(([key, each]) => row(code(key), defaultOf(each.default), allowedSetting(each.kind), describeMeaning(each))),
  ],
  ['docs/reference/settings.md', '| topic config | default | allowed | meaning |', TOPIC_CONFIGS.map(configRow)],
  [
    'docs/reference/settings.md',
    '| broker config | default | allowed | meaning |',
    CLUSTER_CONFIGS.filter(({ key }) => topicDefaults.every(({ clusterKey }) => clusterKey !== key)).map(configRow),
  ],
  [
    'docs/reference/settings.md',
    '| broker config | default of the topic config |',
    topicDefaults.map(({ key, clusterKey }) => row(code(clusterKey ?? ''), code(key))),
  ],
  [
    'docs/reference/settings.md',
    '| group config | default | allowed | meaning |',
    GROUP_CONFIGS.filter((each) => !isQueueConfig(each)).map(configRow),
  ],
  [
    'docs/reference/kafka.md',
    '| key | request | versions |',
    SERVED_APIS.filter(({ schema }) => schema.key < PRIVATE_KEYS_FROM)
      .toSorted((left, right) => left.schema.key - right.schema.key)
      .map(({ schema, accepted: [low, high] }) =>
        row(String(schema.key), schema.name, low === high ? String(low) : `${low} to ${high}`),
      ),
  ],
];

/** The commands below `parent` that do something. */
function subcommandsOf(parent: Command): readonly string[] {
  return parent.commands.flatMap((each) =>
    each.commands.length === 0 ? [each.name()] : subcommandsOf(each).map((name) => `${each.name()} ${name}`),
  );
}

describe('documents', () => {
  it('have no link that leads nowhere', () => {
    const broken = documents().flatMap((path) => brokenLinks(path, read(path)).map((link) => `${path}: ${link}`));
    expect(broken).toEqual([]);
    const text = '# Ä b\n[1](LICENSE) [2](#ä-b) [3](#c) [4](no.md) [5](https://no.example)';
    expect(brokenLinks('README.md', text)).toEqual(['#c', 'no.md']);
  });

  it('name npm scripts that exist', () => {
    const unknown = documents().flatMap((path) => unknownScripts(read(path)).map((name) => `${path}: ${name}`));
    expect(unknown).toEqual([]);
    expect(unknownScripts('npm run nothing-of-the-kind, npm run check')).toEqual(['nothing-of-the-kind']);
  });

  it('name tasks that `npm run task` lists', () => {
    const listed = execFileSync(process.execPath, [join(root, 'scripts/task.mjs')], { encoding: 'utf8' });
    const named = documents().flatMap((path) => read(path).match(/(?<=npm run task -- )[a-z][\w:-]*/g) ?? []);
    expect(named).toContain('bench');
    expect(named.filter((name) => !listed.includes(`\n  ${name} `))).toEqual([]);
  });

  it('describe every task at the top of its entry', () => {
    const entries = read('scripts/task.mjs').match(/(?<=task\('\w+', ')[^']+/g) ?? [];
    expect(entries.length).toBeGreaterThan(20);
    expect(entries.filter((path) => !read(path).startsWith('/**'))).toEqual([]);
  });

  it.each(tables)('%s has the whole table %s', (page, header, rows) => {
    expect(rows.length).toBeGreaterThan(0);
    expect(rowsUnder(read(page), header)).toEqual(rows);
  });

  it('docs/operate/monitoring.md lists the critical alerts as critical', () => {
    const rules = read('deploy/monitoring/alerts.yaml').split('- alert: ').slice(1);
    const critical = rules.filter((rule) => rule.includes('severity: critical')).map((rule) => rule.split('\n')[0]);
    const rows = rowsUnder(read('docs/operate/monitoring.md'), '| alert | condition | for | action |');
    expect(new Set(rows.join().match(/Flotilla\w+/g))).toEqual(new Set(critical));
  });

  it('docs/operate/monitoring.md lists every metric', () => {
    const source = [
      'node-metrics',
      'node-sizes',
      'integrity-view',
      'autopilot-view',
      'link-view',
      'load-metrics',
      'memory-view',
      'tier-view',
    ].map((name) => read(`src/protocols/http/${name}.ts`));
    source.push(read('src/tier/engine/delete/index.ts'), read('src/tier/engine/scrub/scrub.ts'));
    const all = source.join('').match(/(?<=\b(?:gauge|counter|counterIfKnown|histogram)\(\s*')\w+/g) ?? [];
    const rows = rowsUnder(read('docs/operate/monitoring.md'), '| subject | metrics |');
    expect(all).toContain('up');
    expect(
      rows
        .join()
        .match(/(?<=`flotilla_)\w+/g)
        ?.toSorted(),
    ).toEqual(all.toSorted());
  });

  it('docs/operate/clusters.md has the port of every protocol', () => {
    const ports = Object.entries<Setting>(SETTINGS).filter(([key]) => isPortSetting(key) && key.endsWith('.port'));
    expect(ports.length).toBeGreaterThan(0);
    const page = read('docs/operate/clusters.md');
    for (const [key, { default: port }] of ports) expect(page).toContain(row(code(key), port ?? ''));
  });

  it('docs/reference/settings.md names the topic configs that a group takes too', () => {
    const shared = GROUP_CONFIGS.filter(isQueueConfig);
    expect(TOPIC_CONFIGS.slice(-shared.length).map(configRow)).toEqual(shared.map(configRow));
    expect(read('docs/reference/settings.md')).toContain(`from \`${shared[0]?.key}\` to \`${shared.at(-1)?.key}\``);
  });

  it('docs/reference/cli.md lists every command', () => {
    const rows = rowsUnder(read('docs/reference/cli.md'), '| command | subcommands | purpose |');
    const listed = rows.map((each) => each.split(/ ?\| ?/).slice(1, 3));
    const all = buildProgram(() => undefined).commands.map((each) => [code(each.name()), codes(subcommandsOf(each))]);
    expect(Object.fromEntries(listed)).toEqual(Object.fromEntries(all));
  });

  it('and the messages of the source name commands that exist', () => {
    const known = buildProgram(() => undefined).commands.map((each) => each.name());
    const sources = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .map((path) => `src/${path}`);
    const named = [...sources, ...documents()].flatMap((path) => read(path).match(/(?<=`flotilla )[a-z][\w-]*/g) ?? []);
    expect(named).toContain('doctor');
    // The CLI expands these two before it parses the command.
    expect(named.filter((name) => ![...known, 'status', 'quorum'].includes(name))).toEqual([]);
  });

  it('docs/reference/cli.md has every exit code', () => {
    const rows = rowsUnder(read('docs/reference/cli.md'), '| exit code | meaning |');
    expect(rows.map((each) => Number(each.split('|')[1]))).toEqual(Object.values(EXIT));
  });

  it('docs/reference/testing.md has everything that a simulated cluster can do', () => {
    const members = Object.getOwnPropertyNames(TestCluster.prototype).filter((name) => name !== 'constructor');
    const page = read('docs/reference/testing.md');
    expect(members.filter((name) => !page.includes(`cluster.${name}(`))).toEqual([]);
  });
});
