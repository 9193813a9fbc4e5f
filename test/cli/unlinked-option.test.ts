/** `--unlinked` of `partition recover` and `tier restore`, as the command line gives it. */
import { expect, it } from 'vitest';
import { recoverPartition } from '../../src/cli/commands/partition.ts';
import { tierRestore } from '../../src/cli/commands/tier.ts';
import { EXIT } from '../../src/cli/exit-code.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { cannedContext } from './canned-context.ts';

/** The options that the command's action would get. */
function parse(line: string) {
  const words = line.split(' ');
  const program = buildProgram(() => undefined);
  const command = words.slice(0, 2).reduce(({ commands }, name) => commands.find((c) => c.name() === name), program);
  command.action(() => undefined);
  program.parse(words, { from: 'user' });
  return command.opts();
}

/** Resolves to the paths that it has posted to. */
async function recover(flags: string): Promise<string[]> {
  const paths: string[] = [];
  const partitions = [{ index: 0, leader: 1, replicas: [1] }];
  const access = {
    requireTopic: async () => undefined,
    status: async () => ({ brokers: [{ node: 1, admin: 'node1:9644' }] }),
    kafka: { refresh: async () => undefined, topic: async () => ({ partitions }) },
    post: async (_admin, path) => (paths.push(path), { unasked: [] }),
  };
  const { context } = cannedContext({ format: 'json', views: {} });
  await recoverPartition({ ...context, access }, 't', 0, parse(`partition recover t 0 ${flags}`));
  return paths;
}

async function restore(flags: string): Promise<void> {
  const { context } = cannedContext({ format: 'json', views: {} });
  await tierRestore(context, 't', parse(`tier restore t --from store ${flags}`));
}

it.each(['take', 'skip'])('partition recover sends --unlinked %s with both requests', async (choice) => {
  expect(await recover(`--accept-loss --unlinked ${choice}`)).toEqual([
    `/v1/partitions/t/0/assess-loss?unlinked=${choice}`,
    `/v1/partitions/t/0/accept-loss?verify=false&unasked=&unlinked=${choice}`,
  ]);
});

it.each(['take', 'skip'])('tier restore takes --salvage --unlinked %s', (unlinked) => {
  const options = parse(`tier restore t --from store --salvage --unlinked ${unlinked}`);
  expect(options).toMatchObject({ salvage: true, unlinked });
});

it.each([
  ['--unlinked take', '--unlinked take needs --accept-loss', recover],
  ['--accept-loss --unlinked all', '--unlinked: "all" is not one of take, skip', recover],
  ['--unlinked take', '--unlinked needs --salvage', restore],
  ['--salvage --unlinked all', '--unlinked: "all" is not one of take, skip', restore],
])('refuses %s: %s', (flags, message, run) =>
  expect(run(flags)).rejects.toMatchObject({ exitCode: EXIT.usage, message }),
);
