/** Runs the commands that a plan prints for data of an older release. One that this file does not know fails the test. */
import { adminAnswerer } from '../../../../chaos/wire/index.ts';
import { ClusterAccess } from '../../../../src/cli/cluster-access.ts';
import { seekGroup } from '../../../../src/cli/commands/group-offsets.ts';
import { electAll } from '../../../../src/cli/commands/membership.ts';
import { verifyPartitions } from '../../../../src/cli/commands/partition-verify.ts';
import { electLeader, recoverPartition } from '../../../../src/cli/commands/partition.ts';
import { CliError, EXIT } from '../../../../src/cli/exit-code.ts';
import { groupLag } from '../../../../src/client/group-lag.ts';
import { GROUP } from './history.ts';
import type { History } from './history.ts';

const TIMEOUT_MS = 30_000;

function contextOf(history: History) {
  const [{ cluster }, { ports }] = [history, history.client()];
  const answerers = new Map(cluster.nodes().map(({ node }) => [node.options.config.node, adminAnswerer(node)]));
  const ask = async (address, target, { method = 'GET', confirm } = {}) => {
    const answerer = answerers.get(Number(/\d+/.exec(address)[0]));
    if (answerer === undefined) throw new CliError(EXIT.unreachable, `cannot reach ${address}`);
    const headers = confirm === undefined ? {} : { 'flotilla-confirm': confirm };
    const { status, body } = await answerer({ method, target, headers, remote: '10.0.0.1:5' });
    if (status !== 200) throw new CliError(status === 409 ? EXIT.data : EXIT.temporary, JSON.parse(body).error);
    return JSON.parse(body);
  };
  const bootstrap = [...answerers.keys()].map((node) => `${cluster.host(node)}:9092`);
  const access = new ClusterAccess({ ports, bootstrap, adminAddresses: [], ask, timeoutMs: TIMEOUT_MS });
  const ignore = (): void => undefined;
  return {
    access,
    format: 'json',
    timeoutMs: TIMEOUT_MS,
    now: () => ports.clock.wallNow(),
    note: ignore,
    write: ignore,
    onInterrupt: ignore,
  };
}

async function recoverIfDamaged(context, topic: string, index: string): Promise<void> {
  try {
    await recoverPartition(context, topic, Number(index), { acceptLoss: true });
  } catch (error) {
    if (!(error instanceof CliError && error.message.includes('no recovery is needed'))) throw error;
  }
}

async function seekIfBeyondEnd(context, to: string): Promise<void> {
  for (const { topic, offset, end } of await groupLag(context.access.kafka, { group: GROUP, members: [] }))
    if (end !== null && offset > end) await seekGroup(context, GROUP, { topic: [topic], partition: ['0'], to });
}

const COMMANDS = [
  [/^flotilla cluster elect --unclean /, (context) => electAll(context, { unclean: true })],
  [
    /^flotilla partition elect (\S+) (\d+) --unclean /,
    (context, topic, index) => electLeader(context, topic, Number(index), { unclean: true }),
  ],
  [
    /^flotilla partition verify --repair/,
    (context) => verifyPartitions(context, undefined, undefined, { repair: true }),
  ],
  [/^flotilla partition recover (\S+) (\d+) --accept-loss /, recoverIfDamaged],
  [/^flotilla group seek GROUP --topic TOPIC --partition N --to (\w+) /, seekIfBeyondEnd],
] as const;

export async function runCommand(history: History, line: string): Promise<void> {
  const [pattern, command] = COMMANDS.find(([each]) => each.test(line)) ?? [];
  if (pattern === undefined) throw new Error(`the plan prints an unknown command: ${line}`);
  const context = contextOf(history);
  await history.cluster.wait(command(context, ...pattern.exec(line).slice(1)), 600_000);
  context.access.close();
  // An operator takes a moment to type the next.
  await history.cluster.run(3000);
}
