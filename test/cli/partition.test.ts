/** `partition elect | recover`: what is asked of whom, what is refused, and what is told. */
import { describe, expect, it } from 'vitest';
import { describePartition } from '../../src/cli/commands/cluster.ts';
import { electLeader, recoverPartition } from '../../src/cli/commands/partition.ts';
import type { CliContext } from '../../src/cli/context.ts';
import { CliError } from '../../src/cli/exit-code.ts';
import type { Format } from '../../src/cli/output.ts';
import { ClientError } from '../../src/client/index.ts';
import type { ErrorName } from '../../src/kafka-wire/index.ts';
import { cannedPartition, cannedStatus } from '../protocols/http/canned-view.ts';

interface Rig {
  readonly context: CliContext;
  readonly output: () => string;
  readonly posts: (readonly string[])[];
}

const ACCEPTED = {
  topic: 'orders',
  partition: 0,
  node: 2,
  leader: 2,
  logEnd: 24,
  lost: { from: 24, to: 40 },
  damage: '/data/0.log at byte 4000: the CRC does not match',
  aside: ['/data/0.log.damaged', '/data/1.log.damaged'],
  gaps: [],
  withheld: [],
  unasked: [],
};

/** A partition of nodes 1 to 3 unless `replicas` says so; `failed` names those whose logs have failed. */
function rig(
  options: {
    readonly leader?: number | null;
    readonly replicas?: readonly number[];
    readonly failed?: readonly number[];
    readonly silent?: readonly number[];
    readonly refusal?: ErrorName;
    readonly format?: Format;
  } = {},
): Rig {
  const { leader = null, replicas = [1, 2, 3], failed = [], silent = [], format = 'json' } = options;
  const written: string[] = [];
  const posts: (readonly string[])[] = [];
  const partition = { index: 0, leader, term: 7, replicas, isr: [] };
  const nodeAt = (admin: string): number => cannedStatus.brokers.find((broker) => broker.admin === admin)?.node ?? 0;
  const access = {
    requireTopic: () => Promise.resolve(),
    kafka: { topic: () => Promise.resolve({ partitions: [partition] }), refresh: () => Promise.resolve() },
    admin: {
      electLeader: () =>
        options.refusal === undefined
          ? Promise.resolve()
          : Promise.reject(new ClientError('refused', 'no', { code: options.refusal })),
    },
    status: () => Promise.resolve(cannedStatus),
    getOrNull: (admin: string) => {
      const failure = failed.includes(nodeAt(admin)) ? 'damaged' : null;
      const view = { ...cannedPartition, local: { ...cannedPartition.local, failure, logEnd: 10 * nodeAt(admin) } };
      return Promise.resolve(silent.includes(nodeAt(admin)) ? null : view);
    },
    post: (...asked: readonly string[]) => {
      posts.push(asked);
      return Promise.resolve(ACCEPTED);
    },
  };
  const context = {
    access,
    format,
    note: () => undefined,
    write: (text: string) => written.push(text),
  } as unknown as CliContext;
  return { context, output: () => written.join(''), posts };
}

describe('partition describe', () => {
  it('asks a replica when nobody leads: it knows what has failed', async () => {
    const { context, output } = rig({ replicas: [3], failed: [3] });
    await describePartition(context, 'orders', 0);
    expect(JSON.parse(output())).toMatchObject({ local: { failure: 'damaged', logEnd: 30 } });
  });

  it('names the recovery if a log has failed and nobody leads', async () => {
    const { context, output } = rig({ failed: [3], format: 'table' });
    const { getOrNull } = context.access;
    context.access.getOrNull = async (admin) => ({ ...(await getOrNull(admin)), leader: null });
    await describePartition(context, 'orders', 0);
    expect(output()).toMatch(/next +start any missing replicas, or run `flotilla partition recover orders 0`/);
  });
});

describe('partition elect', () => {
  it('says who leads in which term', async () => {
    const { context, output } = rig({ leader: 1 });
    await electLeader(context, 'orders', 0, {});
    expect(JSON.parse(output())).toEqual({
      topic: 'orders',
      partition: 0,
      election: 'preferred',
      elected: true,
      leader: 1,
      term: 7,
    });
  });

  it('is no failure when no election is needed', async () => {
    const { context, output } = rig({ leader: 1, refusal: 'ELECTION_NOT_NEEDED', format: 'table' });
    await electLeader(context, 'orders', 0, { unclean: true });
    expect(output()).toBe('orders-0: no election is needed; leader 1, term 7\n');
  });

  it('passes other refusals on', async () => {
    const { context } = rig({ refusal: 'ELIGIBLE_LEADERS_NOT_AVAILABLE' });
    await expect(electLeader(context, 'orders', 0, {})).rejects.toMatchObject({
      code: 'ELIGIBLE_LEADERS_NOT_AVAILABLE',
    });
  });

  it('refuses a partition that does not exist', async () => {
    await expect(electLeader(rig().context, 'orders', 3, {})).rejects.toMatchObject({ exitCode: 65 });
  });
});

describe('partition recover', () => {
  const yes = { acceptLoss: true };

  it('has the node with the failed replica go on, and tells what is lost and kept', async () => {
    const { context, output, posts } = rig({ failed: [2] });
    await recoverPartition(context, 'orders', 0, yes);
    expect(posts).toEqual([['127.0.0.1:9645', '/v1/partitions/orders/0/accept-loss', 'accept-loss']]);
    expect(JSON.parse(output())).toEqual(ACCEPTED);
    const people = rig({ failed: [2], format: 'table' });
    await recoverPartition(people.context, 'orders', 0, yes);
    expect(people.output()).toBe(
      [
        'partition       orders-0',
        'leader          2',
        'log end         24',
        'lost offsets    24 to 39 (16 records at most)',
        'damage          /data/0.log at byte 4000: the CRC does not match',
        'kept on node 2  /data/0.log.damaged',
        '                /data/1.log.damaged',
        '',
      ].join('\n'),
    );
  });

  it.each([
    [3, 'accepted'],
    [Infinity, 75],
  ])('waits while the leader checks its logs (for %s polls: %s)', async (polls, outcome) => {
    const { context } = rig({ leader: 2, failed: [2] });
    const { kafka } = context.access;
    const [partition] = (await kafka.topic('orders')).partitions;
    let left = polls;
    kafka.sleep = async () => void (left -= 1);
    kafka.refresh = async () => void (partition.leader = left > 0 ? 2 : null);
    context.access.status = async () => ({
      brokers: cannedStatus.brokers.map((each) => ({ ...each, checkingLogs: left > 0 })),
    });
    const result = recoverPartition(context, 'orders', 0, yes).then(
      () => 'accepted',
      ({ exitCode }) => exitCode,
    );
    expect(await result).toBe(outcome);
  });

  it.each([true, false])(
    'with a leader, lists the gaps and first names who was not asked (accepted: %s)',
    async (acceptLoss) => {
      const { context, output } = rig({ leader: 2, format: 'table' });
      const gaps = [24, 39].map((firstOffset) => ({ firstOffset, endOffset: firstOffset + 1 }));
      const events: string[] = [];
      context.note = (text) => void events.push(text);
      context.access.post = async (_, path) => {
        events.push(path.replace('/v1/partitions/orders/0/', ''));
        return { ...ACCEPTED, gaps, withheld: [], unasked: [3] };
      };
      const exitCode = await recoverPartition(context, 'orders', 0, { acceptLoss }).catch((error) => error.exitCode);
      expect(exitCode).toBe(acceptLoss ? undefined : 64);
      const accepting = acceptLoss ? ['accept-loss?verify=false&unasked=3'] : [];
      expect(events).toEqual(['assess-loss', expect.stringContaining('node 3 could not be asked'), ...accepting]);
      expect(output()).toMatch(/24 to 24 .*\n +39 to 39 .*\nnot asked +node 3/);
    },
  );

  it('does not claim that the assessed offsets are back if nothing is left to give up', async () => {
    const { context, output } = rig({ leader: 3, failed: [] });
    const loss = { ...ACCEPTED, node: 3, leader: 3, logEnd: 9, damage: null, aside: [] };
    context.access.post = async (_admin, path) => {
      const unproven = [{ node: 2, firstOffset: 2, endOffset: 5 }];
      const foreignFiles = [{ node: 1, path: '/data/0.log' }];
      if (path.endsWith('assess-loss'))
        return { ...loss, lost: { from: 2, to: 5 }, mayRestore: true, unproven, foreignFiles };
      throw new CliError(65, 'node 3 leads it: there is no loss to accept', '', { cause: { reason: 'no-loss' } });
    };
    await recoverPartition(context, 'orders', 0, yes);
    expect(JSON.parse(output())).toMatchObject({ lost: { from: 9, to: 9 }, gaps: [], unconfirmed: { from: 2, to: 5 } });
    await recoverPartition({ ...context, format: 'table' }, 'orders', 0, yes);
    expect(output()).toMatch(/none in this run\nunconfirmed +2 to 4: restored, or given up by another recovery/);
    expect(output()).not.toContain('may be restored');
    await expect(recoverPartition({ ...context, format: 'table' }, 'orders', 0, {})).rejects.toThrow('discards');
    expect(output()).toMatch(
      /may be restored.*\ncannot be proved +2 to 4 on node 2\nanother log's +\/data\/0.log on node 1/,
    );
  });

  it('is refused while a leader has lost nothing', async () => {
    const { context } = rig({ leader: 3, failed: [2] });
    context.access.post = () =>
      Promise.reject(new CliError(65, 'there is no loss to accept', '', { cause: { reason: 'no-loss' } }));
    const refusal = { exitCode: 65, message: 'node 3 leads orders-0: no recovery is needed' };
    await expect(recoverPartition(context, 'orders', 0, yes)).rejects.toMatchObject(refusal);
  });

  it('names the cause of a blocked replica, and does not suggest a loss', async () => {
    const { context } = rig();
    context.access.getOrNull = async () => ({ local: { failure: '/data/0.log: EACCES', blocked: true } });
    await expect(recoverPartition(context, 'orders', 0, {})).rejects.toMatchObject({
      exitCode: 65,
      message: 'node 1 cannot access its replica: /data/0.log: EACCES',
      next: 'correct that, and the replica returns by itself',
    });
  });

  it('lists only the failed replicas as failed', async () => {
    await expect(recoverPartition(rig({ failed: [2, 3] }).context, 'orders', 0, yes)).rejects.toThrow(
      '(node 2: log end 20, damaged; node 3: log end 30, damaged)',
    );
  });

  it('prints no range for an empty loss', async () => {
    const { context, output } = rig({ failed: [2], format: 'table' });
    context.access.post = async () => ({ ...ACCEPTED, lost: { from: 24, to: 24 } });
    await recoverPartition(context, 'orders', 0, yes);
    expect(output()).toMatch(/lost offsets +none known/);
  });

  it('says that records beyond the log end may be lost too', async () => {
    const { context, output } = rig({ failed: [2], format: 'table' });
    context.access.post = async () => ({ ...ACCEPTED, mayLackTail: true });
    await recoverPartition(context, 'orders', 0, yes);
    expect(output()).toMatch(/may also be lost +records from offset 24 on/);
  });

  it('does nothing without the word', async () => {
    const { context, posts } = rig({ failed: [2] });
    await expect(recoverPartition(context, 'orders', 0, {})).rejects.toMatchObject({
      exitCode: 64,
      next: expect.stringContaining('--accept-loss'),
    });
    expect(posts).toEqual([]);
  });

  it.each([
    { title: 'when no replica has failed', options: {}, given: yes, exitCode: 65 },
    {
      title: 'when those that have failed do not answer',
      options: { failed: [2], silent: [2] },
      given: yes,
      exitCode: 65,
    },
    { title: 'when several have failed', options: { failed: [2, 3] }, given: yes, exitCode: 64 },
    { title: 'for a node without a replica', options: { failed: [2] }, given: { ...yes, node: 9 }, exitCode: 65 },
  ])('is refused $title', async ({ options, given, exitCode }) => {
    const { context, posts } = rig(options);
    await expect(recoverPartition(context, 'orders', 0, given)).rejects.toMatchObject({ exitCode });
    expect(posts).toEqual([]);
  });

  it('goes on with the replica that was named when several have failed', async () => {
    const { context, posts } = rig({ failed: [2, 3] });
    await recoverPartition(context, 'orders', 0, { ...yes, node: 3 });
    expect(posts).toMatchObject([['127.0.0.1:9646', expect.anything(), 'accept-loss']]);
  });
});
