/** `flotilla cluster salvage`: builds a new data directory from the segments of a damaged one, offline. */
import { nodeConfig, readSettings } from '../../config/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { salvageMachine } from '../../node/index.ts';
import type { SalvageReport } from '../../node/index.ts';
import { realPorts } from '../../node/real-ports.ts';
import { absolutePath } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { asTyped, render, table } from '../output.ts';
import type { Format } from '../output.ts';
import { offsetsText } from './integrity-facts.ts';

const METADATA_SOURCES_MAX = 8;

export interface SalvageOptions {
  readonly dataDir: string;
  readonly node: number;
  readonly to?: string;
  readonly newQuorum?: boolean;
  readonly metadataFrom?: readonly string[];
  readonly acceptLoss?: boolean;
  readonly output: Format;
}

/** Returns its failure, as `clusterRecover` does. */
export async function clusterSalvage(options: SalvageOptions): Promise<CliError | null> {
  const { newQuorum = false, metadataFrom = [] } = options;
  if (metadataFrom.length > (newQuorum ? METADATA_SOURCES_MAX : 0))
    return new CliError(
      EXIT.usage,
      `--metadata-from needs --new-quorum, and takes at most ${METADATA_SOURCES_MAX} directories`,
    );
  if (newQuorum && options.acceptLoss === true)
    return new CliError(EXIT.usage, '--accept-loss is for a node that joins a quorum, so it excludes --new-quorum');
  const config = offlineConfig(options.node, absolutePath(options.dataDir));
  if (config instanceof CliError) return config;
  const { ports } = realPorts({ level: 'warn', format: 'human' });
  const to = absolutePath(options.to ?? `${config.dataDirectory}.salvaged`);
  const result = await salvageMachine(config, ports, {
    to,
    newQuorum,
    acceptsLoss: options.acceptLoss === true,
    metadataFrom: metadataFrom.map((path) => absolutePath(path)),
  });
  if ('kind' in result) return new CliError(result.exitCode, result.message, result.next);
  process.stdout.write(await render({ value: result, table: () => asTyped(reportText(result)) }, options.output));
  return null;
}

function metadataText({ metadata, newQuorum }: SalvageReport): string {
  const { end, term, missing, skippedRecords, skippedBytes, recreatedTopics } = metadata;
  const lines = [
    `metadata: ends at offset ${end} in term ${term}; missing offsets: ${missing.map(offsetsText).join(', ') || 'none'}; ` +
      `skipped: ${skippedRecords} records, ${skippedBytes} bytes`,
    newQuorum
      ? 'Missing and later metadata changes are lost: check users, ACLs and topic configs.'
      : 'It was not copied. The node needs a running quorum; without one, use `flotilla cluster rescue` instead.',
  ];
  if (recreatedTopics.length > 0)
    lines.push(`Recreated without their configs, with unlimited retention: ${recreatedTopics.join(', ')}`);
  return lines.join('\n');
}

function doubtsText({ logs }: SalvageReport): readonly string[] {
  const unproven = logs
    .filter((log) => log.unproven.length > 0)
    .map((log) => `  ${log.topic}-${log.partition}: ${log.unproven.map(offsetsText).join(', ')}`);
  const foreign = logs.flatMap(({ foreignFiles }) => foreignFiles.map((path) => `  ${path}`));
  const tiered = logs.flatMap(({ topic, partition, tieredEnd = 0 }) =>
    tieredEnd === 0 ? [] : `  ${topic}-${partition}: below ${tieredEnd}`,
  );
  const section = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [[title, ...lines].join('\n')];
  return [
    ...section('In the store of tiered topics, and not lost:', tiered),
    ...section('Copied, although no batch list proves these offsets:', unproven),
    ...section(
      "Not copied, because the file or its .batches file is another log's. If it is the .batches file, move that away and salvage again:",
      foreign,
    ),
  ];
}

function reportText(report: SalvageReport): string {
  const rows = report.logs.map((log) => [
    `${log.topic}-${log.partition}`,
    log.logStart,
    log.logEnd,
    log.holes.map(offsetsText).join(', ') || '-',
    log.skippedBytes,
  ]);
  return [
    table(['partition', 'log start', 'log end', 'missing offsets', 'skipped bytes'], rows, {
      wrap: ['missing offsets'],
    }),
    ...doubtsText(report),
    metadataText(report),
    'Unknown: whether records followed these log ends, which of the last ones were committed,\n' +
      'and which of the first ones had been deleted.',
    `Wrote ${report.directory}. Use it as data.dir, and keep the old directory.\n` +
      'When all nodes run, use `flotilla cluster elect --unclean` for partitions without a leader.',
  ].join('\n\n');
}

function offlineConfig(node: number, directory: string): NodeConfig | CliError {
  const read = readSettings({ file: null, environment: {}, flags: [`node.id=${node}`, `data.dir=${directory}`] });
  const made = read.kind === 'invalid' ? read : nodeConfig(read);
  return made.kind === 'invalid' ? new CliError(EXIT.usage, made.problems.join('; ')) : made.config;
}
