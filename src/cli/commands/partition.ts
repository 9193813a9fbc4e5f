/** `flotilla partition elect | recover`: who leads a partition, and going on when a part of it is lost. */
import { ClientError } from '../../client/index.ts';
import type { KnownPartition } from '../../client/index.ts';
import type { LossAccepted } from '../../partition/index.ts';
import type { PartitionView } from '../../protocols/http/index.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT, reasonOf } from '../exit-code.ts';
import { counted, facts } from '../output.ts';
import type { Cell } from '../output.ts';

const CHECKS_WAIT_MS = 60_000;
const POLL_MS = 250;

/** Refuses a topic or partition that does not exist. */
export async function requirePartition(context: CliContext, topic: string, index: number): Promise<KnownPartition> {
  await context.access.requireTopic(topic);
  const { partitions } = await context.access.kafka.topic(topic);
  const known = partitions[index];
  if (known !== undefined) return known;
  throw new CliError(
    EXIT.data,
    `topic ${topic} has no partition ${index}`,
    `it has partitions 0 to ${partitions.length - 1}`,
  );
}

/** Has the preferred replica lead, or, where nobody leads, any live one. No election needed is no failure. */
export async function electLeader(
  context: CliContext,
  topic: string,
  index: number,
  options: { readonly unclean?: boolean },
): Promise<void> {
  const { access } = context;
  await requirePartition(context, topic, index);
  const election = options.unclean === true ? 'unclean' : 'preferred';
  let reason: string | null = null;
  try {
    await access.admin.electLeader(topic, index, election);
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'ELECTION_NOT_NEEDED') throw error;
    reason = 'no election is needed';
  }
  const { leader, term } = await requirePartition(context, topic, index);
  const value = { topic, partition: index, election, elected: reason === null, leader, term };
  const what = reason ?? (election === 'unclean' ? 'unclean election completed, records may be lost' : 'elected');
  const table = (): string => `${topic}-${index}: ${what}; leader ${leader ?? 'none'}, term ${term}`;
  await show(context, { value, table });
}

interface Found {
  readonly node: number;
  readonly admin: string;
  readonly view: PartitionView | null;
}

type Loss = LossAccepted & {
  /** Assessed as lost, but no longer damaged when the loss was to be accepted. */
  readonly unconfirmed?: LossAccepted['lost'];
};

const rows = (label: string, cells: readonly string[]): (readonly [string, Cell])[] =>
  cells.map((cell, at) => [at === 0 ? label : '', cell]);

const unprovenOffsets = ({ unproven = [] }: Loss): readonly string[] =>
  unproven.map(({ node, firstOffset, endOffset }) => `${firstOffset} to ${endOffset - 1} on node ${node}`);

function lossTable(loss: Loss): string {
  const { topic, partition, node, leader, logEnd, lost, damage, aside, gaps, withheld, unasked } = loss;
  const range = (from: number, to: number): string =>
    from === to ? 'none known' : `${from} to ${to - 1} (${counted(to - from, 'record')} at most)`;
  const offsets = gaps.map(({ firstOffset, endOffset }) => range(firstOffset, endOffset));
  const { unconfirmed } = loss;
  if (unconfirmed) offsets.push('none in this run');
  else if (gaps.length === 0) offsets.push(lost === null ? 'already truncated' : range(lost.from, lost.to));
  const aborted = withheld.map(
    (each) =>
      `${each.firstOffset} to ${each.endOffset - 1} (${counted(each.records, 'record')} of producer ${each.producerId})`,
  );
  const pairs: (readonly [string, Cell])[] = [
    ['partition', `${topic}-${partition}`],
    ['leader', leader],
    ['log end', logEnd],
    ...rows('lost offsets', offsets),
    ...rows(
      'unconfirmed',
      unconfirmed ? [`${unconfirmed.from} to ${unconfirmed.to - 1}: restored, or given up by another recovery`] : [],
    ),
    ...rows(
      'may also be lost',
      loss.mayLackTail ? [`records from offset ${logEnd} on, whose offsets are used again`] : [],
    ),
    ...rows('may be restored', loss.mayRestore ? ['intact batches among these offsets, by --accept-loss'] : []),
    ...rows('cannot be proved', unprovenOffsets(loss)),
    ...rows("another log's", loss.foreignFiles?.map((each) => `${each.path} on node ${each.node}: not used`) ?? []),
    ...rows('aborted', aborted),
    ...rows('schedules at risk', loss.schedules ?? []),
    ...rows(
      'not asked',
      unasked.map((each) => `node ${each}`),
    ),
    ['damage', damage],
    ...rows(`kept on node ${node}`, aside),
  ];
  return facts(pairs);
}

/** Gives up the records of which no replica has a good copy. */
export async function recoverPartition(
  context: CliContext,
  topic: string,
  index: number,
  options: { readonly acceptLoss?: boolean; readonly node?: number; readonly unlinked?: 'take' | 'skip' },
): Promise<void> {
  const { access } = context;
  if (options.unlinked === 'take' && options.acceptLoss !== true)
    throw new CliError(EXIT.usage, '--unlinked take needs --accept-loss');
  const choice = options.unlinked === undefined ? '' : `unlinked=${options.unlinked}`;
  await waitForChecks(context, topic, await requirePartition(context, topic, index));
  const known = await requirePartition(context, topic, index);
  const { node, acceptLoss = false } = options;
  if (node !== undefined && !known.replicas.includes(node))
    throw new CliError(
      EXIT.data,
      `node ${node} has no replica of ${topic}-${index}`,
      `its replicas are on nodes ${known.replicas.join(', ')}`,
    );
  if (choice !== '' && known.leader === null)
    throw new CliError(
      EXIT.data,
      `--unlinked needs a leader, and ${topic}-${index} has none`,
      'recover without it first',
    );
  const path = `/v1/partitions/${encodeURIComponent(topic)}/${index}`;
  const { admin, unasked, loss } =
    known.leader === null
      ? await failedReplica(context, known, topic, node)
      : await assess(context, known, topic, node, choice);
  for (const each of unasked)
    context.note(`warning: the replica on node ${each} could not be asked, and may have a good copy`);
  if (!acceptLoss) {
    if (loss !== null) await show(context, { value: loss, table: () => lossTable(loss) });
    throw new CliError(
      EXIT.usage,
      'recovery discards the records of which no reachable replica has a good copy',
      loss?.inStore === true
        ? 'put back a good version of the object in the store, or add --accept-loss to continue'
        : 'restore the file from a copy of the data directory, or move away one that does not belong there, ' +
            'and restart the node; or add --accept-loss to continue',
    );
  }
  if (loss?.unproven !== undefined)
    context.note(`warning: restoring offsets that no batch list proves: ${unprovenOffsets(loss).join(', ')}`);
  const query = loss === null ? '' : `?verify=false&unasked=${unasked.join()}${choice && `&${choice}`}`;
  const accepted = (await access.post(admin, `${path}/accept-loss${query}`, 'accept-loss').catch((error: unknown) => {
    // Unlike the assessment, this restores unproven batches, which may leave nothing to give up. So may a concurrent recovery.
    if (loss === null || reasonOf(error) !== 'no-loss')
      return withHint(
        error,
        'the recovery may continue on the node, which logs any loss; raise --timeout to wait for it',
      );
    return {
      ...loss,
      lost: { from: loss.logEnd, to: loss.logEnd },
      gaps: [],
      withheld: [],
      schedules: [],
      mayRestore: undefined,
      unproven: undefined,
      foreignFiles: undefined,
      unconfirmed: loss.lost,
    };
  })) as Loss;
  await show(context, { value: accepted, table: () => lossTable(accepted) });
}

interface Assessed {
  readonly admin: string;
  readonly unasked: readonly number[];
  /** Null: it is not known in advance. */
  readonly loss: LossAccepted | null;
}

/** Has the leader verify and repair all replicas. */
async function assess(
  { access }: CliContext,
  { index, leader }: KnownPartition,
  topic: string,
  wanted: number | undefined,
  query: string,
): Promise<Assessed> {
  const { brokers } = await access.status();
  const admin = brokers.find(({ node }) => node === (wanted ?? leader))?.admin;
  if (admin === undefined)
    throw new CliError(EXIT.temporary, `node ${wanted ?? leader} is not registered`, 'retry later');
  try {
    const path = `/v1/partitions/${encodeURIComponent(topic)}/${index}/assess-loss${query && `?${query}`}`;
    const loss = (await access.post(admin, path, 'assess-loss')) as LossAccepted;
    return { admin, unasked: loss.unasked, loss };
  } catch (error) {
    if (reasonOf(error) !== 'no-loss') return withHint(error, 'recovery reads the whole partition: raise --timeout');
    throw new CliError(EXIT.data, `node ${leader} leads ${topic}-${index}: no recovery is needed`);
  }
}

function withHint(error: unknown, hint: string): never {
  if (!(error instanceof CliError) || !error.message.includes('timed out')) throw error;
  throw new CliError(error.exitCode, error.message, hint);
}

/** Right after a start, a damaged replica may still lead. */
async function waitForChecks({ access }: CliContext, topic: string, { replicas }: KnownPartition): Promise<void> {
  for (let waited = 0; ; waited += POLL_MS) {
    const { brokers } = await access.status();
    const checking = brokers.find(({ node, checkingLogs }) => checkingLogs === true && replicas.includes(node));
    if (checking === undefined) break;
    if (waited >= CHECKS_WAIT_MS)
      throw new CliError(EXIT.temporary, `node ${checking.node} is still checking its logs`, 'retry later');
    await access.kafka.sleep(POLL_MS);
  }
  await access.kafka.refresh([topic]);
}

/** The replica to go on with: the one that was named, the only one, or the only one that has failed. */
async function failedReplica(
  { access }: CliContext,
  { index, replicas }: KnownPartition,
  topic: string,
  wanted: number | undefined,
): Promise<Assessed> {
  const { brokers } = await access.status();
  const asked = brokers
    .filter(({ node }) => replicas.includes(node) && (wanted === undefined || node === wanted))
    .map(async ({ node, admin }): Promise<Found> => {
      const path = `/v1/partitions/${encodeURIComponent(topic)}/${index}`;
      return { node, admin, view: (await access.getOrNull(admin, path)) as PartitionView | null };
    });
  const found = await Promise.all(asked);
  const blocked = found.find(({ view }) => view?.local?.blocked === true);
  const failed = found.length === 1 ? found : found.filter(({ view }) => view?.local?.failure != null);
  if (blocked !== undefined)
    throw new CliError(
      EXIT.data,
      `node ${blocked.node} cannot access its replica: ${blocked.view?.local?.failure}`,
      `correct that, and the replica returns by itself${failed.every(({ view }) => view?.local?.blocked === true) ? '' : '; or choose another with --node'}`,
    );
  const [first, second] = failed;
  if (first === undefined)
    throw new CliError(
      EXIT.data,
      `no reachable replica of ${topic}-${index} has failed`,
      `start the nodes that host its replicas (${replicas.join(', ')}), or run \`flotilla partition elect ${topic} ${index} --unclean\``,
    );
  const unasked = replicas.filter((node) => brokers.find((broker) => broker.node === node)?.fenced !== false);
  if (second === undefined) return { admin: first.admin, unasked, loss: null };
  const ends = failed.map(
    ({ node, view }) => `node ${node}: log end ${view?.local?.logEnd ?? '?'}, ${view?.local?.failure}`,
  );
  throw new CliError(
    EXIT.usage,
    `several replicas have failed (${ends.join('; ')})`,
    'choose the least damaged one with --node: the others fill its holes',
  );
}
