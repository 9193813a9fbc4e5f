/** `flotilla cluster recover`: rebuilds quorums from a surviving minority, offline. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { nodeId } from '../../../raft/index.ts';
import { nodeConfig, readSettings, workerDirectory, workerNodeId } from '../../config/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { existingWorkers, recoverMachine } from '../../node/index.ts';
import type { RecoveryReport } from '../../node/index.ts';
import { realPorts } from '../../node/real-ports.ts';
import { absolutePath } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { asTyped, render, table } from '../output.ts';
import type { Format } from '../output.ts';

export interface RecoverOptions {
  readonly dataDir: string;
  readonly node: number;
  readonly survivors: readonly number[];
  readonly acceptLoss?: boolean;
  readonly output: Format;
}

const RISKS = {
  'no-replica': 'all records are lost: no survivor has a replica',
  'no-in-sync-replica': 'recent records may be lost: no survivor was in sync',
  'unreadable-here': 'the log on this node is missing or damaged',
} as const;

export function offlineConfig(node: number, directory: string): NodeConfig | CliError {
  const read = readSettings({ file: null, environment: {}, flags: [`node.id=${node}`, `data.dir=${directory}`] });
  const made = read.kind === 'invalid' ? read : nodeConfig(read);
  return made.kind === 'invalid' ? new CliError(EXIT.usage, made.problems.join('; ')) : made.config;
}

/** Returns its failure: this runs in the tools bundle, whose `CliError` is another class than the program's. */
export async function clusterRecover(options: RecoverOptions): Promise<CliError | null> {
  const directory = absolutePath(options.dataDir);
  if (!existsSync(join(directory, 'meta')))
    return new CliError(EXIT.data, `${directory} is not a data directory`, 'pass the data.dir of a surviving node');
  const config = offlineConfig(options.node, directory);
  if (config instanceof CliError) return config;
  const { ports } = realPorts({ level: 'warn', format: 'human' });
  const survivors = [...new Set(options.survivors)].sort((left, right) => left - right).map((node) => nodeId(node));
  const workers = await existingWorkers(ports.disk, directory);
  if ('kind' in workers) return new CliError(workers.exitCode, workers.message, workers.next);
  const configs = [0, ...workers].map((worker) => ({
    ...config,
    node: workerNodeId(options.node, worker),
    dataDirectory: workerDirectory(directory, worker),
  }));
  const result = await recoverMachine(configs, ports, { survivors, apply: options.acceptLoss === true });
  if ('kind' in result) return new CliError(result.exitCode, result.message, result.next);
  process.stdout.write(await render({ value: result, table: () => asTyped(reportText(result)) }, options.output));
  return null;
}

function reportText({ applied, lostNodes, quorums, atRisk }: RecoveryReport): string {
  const parts = [`lost nodes: ${lostNodes.join(', ') || 'none'}`];
  if (atRisk.length > 0)
    parts.push(
      table(
        ['partition', 'risk'],
        atRisk.map(({ topic, partition, risk }) => [`${topic}-${partition}`, RISKS[risk]]),
        { wrap: ['risk'] },
      ),
    );
  if (quorums.length === 0) return [...parts, 'No quorum on this node needs to be rebuilt.'].join('\n\n');
  parts.push(
    table(
      ['quorum', 'new voters', 'may be lost from offset'],
      quorums.map(({ log, voters, logEnd }) => [log, voters, logEnd]),
    ),
  );
  if (quorums.some(({ log }) => log === 'metadata'))
    parts.push(
      'Changes to users, passwords, ACLs, topics, configs and ISRs that reached no survivor are lost, with the records that depend on them.\n' +
        'If another node still has its directory, even a damaged one, it may have them: use `flotilla cluster rescue` instead.',
    );
  parts.push(
    applied
      ? 'Rebuilt. Run this on every survivor before you start any. Never start a lost node with its old data.\n' +
          'When every node that has data serves, salvaged ones included, and `flotilla cluster status` shows the lost nodes as fenced,\n' +
          'run `flotilla cluster elect --unclean`.'
      : 'Nothing was changed. Repeat with --accept-loss to rebuild these quorums.',
  );
  return parts.join('\n\n');
}
