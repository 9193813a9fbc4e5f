/** Commands of the CLI. Each is a process, so only two run at once. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { flotillaProgram } from '../../../chaos/live/node-program.ts';
import { JobMaker } from './jobs.ts';
import { BODY, forEach } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

const READS = [
  'cluster status',
  'topic list',
  'topic describe topic-0',
  'consume topic-0 --from beginning -n 1',
  'group list',
  'group describe group-0',
  'queue list',
  'queue describe backlog',
  'queue peek backlog',
  'queue jobs backlog',
  'queue history backlog',
  'message show backlog:0:50',
  'schedule list backlog',
  'binding list',
  'config show topic topic-0',
  'definitions export',
  'connection list',
];

export function cliCalls({ cluster, client }: Site): Interface {
  const run = (...words: readonly string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, [flotillaProgram(), ...words, '--bootstrap', cluster.bootstrap.join(',')]);
  const command = (prepare: Operation['prepare']): Operation => ({ prepare, atOnce: 2 });
  const jobs = new JobMaker(client);
  return {
    send: command((name) => client.queue(name).then(() => () => run('queue', 'send', name, BODY))),
    operations: {
      ...Object.fromEntries(READS.map((line) => [line, command(() => () => run(...line.split(' ')))])),
      'queue receive': command((name, count) =>
        jobs.ready(name, count).then(() => () => run('queue', 'receive', name, '-n', '1')),
      ),
      'queue cancel': command(async (name, count) =>
        forEach((await jobs.ready(name, count)).sent, ({ id }) => run('queue', 'cancel', name, '--id', id ?? '')),
      ),
      'topic create': command((name) => (at) => run('topic', 'create', `${name}-${at}`)),
      'queue create': command((name) => (at) => run('queue', 'create', `${name}-${at}`)),
    },
    close: () => undefined,
  };
}
