/** `flotilla mirror rescue`: saves the committed records that only the source of a promoted mirror has, one file for each topic. */
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  ClientError,
  KafkaClient,
  parseAddress,
  partitionName,
  passwordLogin,
  resolveOffsets,
} from '../../client/index.ts';
import type { KnownTopic, MirrorStatus } from '../../client/index.ts';
import { invalidTopicName } from '../../cluster/metadata/index.ts';
import { missingRecords, recordJson, rescueRanges } from '../../operations/index.ts';
import type { RescueRange } from '../../operations/index.ts';
import { loadTls, NodeCrypto, NodeNetwork, NodePatterns } from '../../platform/runtime/index.ts';
import { parseBootstrap } from '../cluster-access.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { listing, printable } from '../output.ts';
import { rescueSchemas } from './mirror-rescue-schemas.ts';
import { ask, sourceLogin, sourceTls } from './mirror.ts';
import type { MirrorOptions } from './mirror.ts';

export interface RescueOptions extends MirrorOptions {
  readonly to?: string;
  readonly wait?: number;
}

interface SavedTopic {
  readonly topic: string;
  readonly records: number;
  readonly file: string;
}

const POLL_MS = 500;
const WRITE_CHARACTERS = 1 << 20;

async function connectSource(
  { access, timeoutMs }: CliContext,
  status: MirrorStatus,
  options: RescueOptions,
): Promise<KafkaClient> {
  const [login, tls] = [await sourceLogin(options), await sourceTls(options)];
  const lacksSecurity = (status.protocol.startsWith('SASL') && !login) || (status.protocol.endsWith('SSL') && !tls);
  if (options.from === undefined && lacksSecurity)
    throw new CliError(
      EXIT.usage,
      `the source uses ${status.protocol}`,
      'add the --from-tls and --from-sasl options that it needs',
    );
  const network = new NodeNetwork(() => undefined).secured(
    tls === undefined ? {} : (await loadTls()).clientSecurity(tls),
  );
  const addresses = options.from === undefined ? status.bootstrap : parseBootstrap(options.from, '--from');
  const source = new KafkaClient(
    { ...access.kafka.ports, network },
    {
      bootstrap: addresses.flatMap((address) => parseAddress(address) ?? []),
      clientId: 'flotilla-cli',
      checksCluster: true,
      sasl: login && passwordLogin(new NodeCrypto(), login.mechanism, login.user, login.password ?? ''),
      requestTimeoutMs: timeoutMs,
      callTimeoutMs: timeoutMs,
    },
  );
  if (source.binding !== null) source.binding.mayMove = false;
  return source;
}

function explainUnreachable(error: unknown): never {
  if (!(error instanceof ClientError && error.kind === 'unreachable')) throw error;
  throw new CliError(
    EXIT.unreachable,
    `cannot reach the source: ${error.message}`,
    'start it, or check the --from options',
    {
      cause: error,
    },
  );
}

async function sourceTopics(
  context: CliContext,
  source: KafkaClient,
  status: MirrorStatus,
): Promise<readonly KnownTopic[]> {
  const { clusterId, topics } = await source.retry(() => source.refresh(null)).catch(explainUnreachable);
  if (clusterId !== status.sourceClusterId)
    throw new CliError(
      EXIT.data,
      `mirror ${status.name} copied cluster ${status.sourceClusterId}, not ${clusterId}`,
      'check --from',
    );
  const patterns = new NodePatterns();
  const [includes, excludes] = [
    await patterns.compile(status.topicPattern),
    await patterns.compile(status.excludePattern ?? ''),
  ];
  const mirrored = new Set(status.topics.map(({ topic }) => topic));
  const selected = [...topics.values()].filter(
    ({ name, internal }) => mirrored.has(name) || (!internal && includes?.(name) === true && excludes?.(name) !== true),
  );
  // The names become file names.
  const invalid = selected.find(({ name }) => invalidTopicName(name) !== null);
  if (invalid !== undefined)
    throw new CliError(EXIT.data, `the source has a topic with the invalid name ${invalid.name}`);
  for (const topic of [...mirrored].filter((name) => !topics.has(name))) {
    // The listing omits forbidden topics. Asking by name reports the denial.
    await source.refresh([topic]);
    context.note(printable(`flotilla: topic ${topic} no longer exists at the source`));
  }
  return selected;
}

/** An open transaction hides the committed records after it, and may itself be committed already. */
async function untilStable(
  context: CliContext,
  source: KafkaClient,
  status: MirrorStatus,
  waitS: number,
): Promise<readonly RescueRange[]> {
  const topics = await sourceTopics(context, source, status);
  for (const deadline = source.ports.clock.now() + waitS * 1000; ; await source.sleep(POLL_MS)) {
    const ranges = await rescueRanges(source, status, topics);
    const stable = await resolveOffsets(source, ranges, 'latest', { isolation: 'committed' });
    const blocked = ranges.find(({ end }, at) => stable[at]?.offset !== end);
    context.progress?.(blocked === undefined ? '' : `waiting for a transaction in ${partitionName(blocked)}`);
    if (blocked === undefined) return ranges;
    if (source.ports.clock.now() >= deadline)
      throw new CliError(
        EXIT.temporary,
        `${partitionName(blocked)} has an open transaction or a running producer at the source; nothing was saved`,
        "stop the source's producers, and raise --wait above their transaction timeout",
      );
  }
}

async function saveTopic(
  source: KafkaClient,
  promoted: KafkaClient,
  ranges: readonly RescueRange[],
  path: string,
): Promise<number> {
  const file = await open(path, 'wx', 0o600);
  let [count, lines] = [0, ''];
  try {
    for (const range of ranges)
      for await (const record of missingRecords(source, promoted, range)) {
        count += 1;
        lines += `${JSON.stringify(recordJson(range.topic, range.partition, record))}\n`;
        if (lines.length < WRITE_CHARACTERS) continue;
        await file.appendFile(lines);
        lines = '';
      }
    await file.appendFile(lines);
    await file.sync();
    return count;
  } finally {
    await file.close();
  }
}

/** The files appear in `directory` only when all of them are complete. */
async function saveAll(
  source: KafkaClient,
  promoted: KafkaClient,
  ranges: readonly RescueRange[],
  directory: string,
): Promise<SavedTopic[]> {
  const staging = join(directory, 'incomplete');
  const byTopic = new Map<string, RescueRange[]>(ranges.map(({ topic }) => [topic, []]));
  for (const range of ranges) byTopic.get(range.topic)?.push(range);
  const saved: SavedTopic[] = [];
  await mkdir(staging);
  try {
    for (const [topic, own] of byTopic) {
      const records = await saveTopic(source, promoted, own, join(staging, topic));
      saved.push({ topic, records, file: join(directory, `${topic}.jsonl`) });
    }
    const grown = (await resolveOffsets(source, ranges, 'latest')).find(({ offset }, at) => offset !== ranges[at]?.end);
    if (grown !== undefined)
      throw new CliError(
        EXIT.temporary,
        `${partitionName(grown)} is still written to; nothing was saved`,
        "stop the source's producers",
      );
    for (const { topic, file } of saved) await rename(join(staging, topic), file);
    return saved;
  } finally {
    await rm(staging, { recursive: true });
  }
}

export async function rescueMirror(context: CliContext, name: string, options: RescueOptions): Promise<number> {
  const { to = '', wait = 0 } = options;
  const status = await ask(context, name, (admin) => admin.status(name));
  if (status.state !== 'promoted') throw new CliError(EXIT.data, `mirror ${name} is ${status.state}, not promoted`);
  await mkdir(to, { recursive: true });
  if ((await readdir(to)).length > 0)
    throw new CliError(EXIT.data, `${to} is not empty`, 'name a new directory with --to');
  const source = await connectSource(context, status, options);
  try {
    const ranges = await untilStable(context, source, status, wait);
    const saved = await saveAll(source, context.access.kafka, ranges, to);
    for (const range of ranges) {
      const note = (text: string): void => context.note(`flotilla: ${partitionName(range)}: ${text}`);
      if (range.expired > 0)
        note(`the source has deleted offsets ${range.start - range.expired} to ${range.start - 1}`);
      if (range.copiedEnd === Infinity)
        note('the whole log was compared, so records that were deleted here are saved too');
    }
    const hasSchemas = await rescueSchemas(context, source, join(to, 'schemas.json'));
    const rows = saved.map(({ topic, records, file }) => [topic, records, file]);
    await show(context, listing(saved, 'no topics', ['topic', 'records', 'file'], rows));
    return !hasSchemas || ranges.some(({ expired }) => expired > 0) ? EXIT.unhealthy : EXIT.ok;
  } finally {
    source.close();
  }
}
