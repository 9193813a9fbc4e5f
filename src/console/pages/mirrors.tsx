/** The list of mirrors, and one mirror with its lag and actions. */
import type { VNode } from 'preact';
import { Badge, Card, Heading, Loaded, NameLink, Notice, Stat } from '../parts/basics.tsx';
import type { Tone } from '../parts/basics.tsx';
import { Action, Field, Select } from '../parts/dialog.tsx';
import type { Fields, Send, Submit } from '../parts/dialog.tsx';
import { amountText, FigureStat } from '../parts/figure.tsx';
import type { Result } from '../parts/result.tsx';
import { Subject } from '../parts/subject.tsx';
import { PagedTable, Table } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { apiUrl, request } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { figureOf } from '../state/figure.ts';
import type { Figure } from '../state/figure.ts';
import { clipped, count, counted, time, visible } from '../state/format.ts';
import { listOf } from '../state/input.ts';
import { asRequestError, useLive } from '../state/live.ts';
import { go } from '../state/router.ts';

type Mirror = Api<'Mirror'>;
type Status = Api<'MirrorStatus'>;
type Row = Partial<Status['topics'][number]['partitions'][number]> & { readonly topic: string };

const TONES: Readonly<Record<Mirror['state'], Tone>> = {
  running: 'ok',
  paused: 'warn',
  promoting: 'info',
  promoted: 'plain',
};
/** Each status request asks the source. */
const STATUS_INTERVAL_MS = 3000;

function State({ state, error, failedTopics }: Mirror): VNode {
  return (
    <>
      {error !== null && state === 'running' ? (
        <Badge tone="warn">retrying</Badge>
      ) : (
        <Badge tone={TONES[state]}>{state}</Badge>
      )}{' '}
      {failedTopics.length > 0 && <Badge tone="bad">{count(failedTopics.length)} failed</Badge>}
    </>
  );
}

async function create(fields: Fields, send: Send): Promise<string> {
  const [name, user, password, ca] = [fields('name'), fields('user'), fields('password'), fields('ca').trim()];
  const body = {
    name,
    bootstrap: listOf(fields('from')),
    topics: fields('topics'),
    exclude: fields('exclude') || undefined,
    groups: fields('groups') || undefined,
    sasl: user === '' && password === '' ? undefined : { mechanism: fields('mechanism'), user, password },
    tls: fields('tls') === '' && ca === '' ? undefined : { ca: ca || undefined },
  };
  if (body.bootstrap.length === 0) throw new Error('Source brokers: enter at least one host:port.');
  if (body.sasl !== undefined && (user === '' || password === ''))
    throw new Error('SASL needs both a user and a password.');
  await send(apiUrl(['mirrors']), { method: 'POST', body });
  go(['mirrors', name]);
  return `Created mirror ${name}`;
}

const COLUMNS: readonly Column<Mirror>[] = [
  { title: 'Mirror', kind: 'wide', cell: ({ name }) => <NameLink to="mirrors" name={name} /> },
  { title: 'State', cell: (mirror) => <State {...mirror} /> },
  { title: 'Source', cell: ({ bootstrap }) => <bdi class="mono">{clipped(bootstrap.join(', '), 80)}</bdi> },
  { title: 'Pattern', cell: ({ topicPattern }) => <bdi class="mono">{clipped(topicPattern, 80)}</bdi> },
  { title: 'Topics', kind: 'number', cell: ({ topicCount }) => count(topicCount) },
];

export function MirrorsPage(): VNode {
  const live = useLive<Api<'Mirrors'>>(apiUrl(['mirrors']), STATUS_INTERVAL_MS);
  return (
    <>
      <Heading title="Mirrors" badges={live.data && <Badge>{count(live.data.mirrors.length)}</Badge>}>
        <Action label="Create mirror" needs="administer" primary submit="Create" onSubmit={create}>
          <div class="row">
            <Field label="Name" name="name" required />
            <Field label="Source brokers" name="from" hint="host:port, host:port" required />
          </div>
          <div class="row">
            <Field label="Topics" name="topics" hint="a regular expression" required />
            <Field label="Except" name="exclude" hint="none" />
            <Field label="Groups" name="groups" hint="all" />
          </div>
          <div class="row">
            <Field label="SASL user" name="user" hint="none" />
            <Field label="Password" name="password" type="new-password" />
            <Select label="Mechanism" name="mechanism" values={['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN']} />
          </div>
          <label class="toggle">
            <input type="checkbox" name="tls" />
            Use TLS
          </label>
          <Field label="CA certificates" name="ca" type="lines" hint="PEM; implies TLS" />
        </Action>
      </Heading>
      <p class="muted">
        A mirror copies topics from Kafka or Flotilla with their offsets. They are read-only until it is promoted.
      </p>
      <Card>
        <Loaded live={live}>
          {({ mirrors }) => (
            <Table
              rows={mirrors}
              columns={COLUMNS}
              keyOf={({ name }) => name}
              empty="No mirrors."
              detail={({ error }) => error && <Notice tone="warn">{clipped(error, 500)}</Notice>}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}

async function promotion(name: string): Promise<Result | null> {
  const found = await request<Api<'Mirrors'>>(apiUrl(['mirrors'])).catch(asRequestError);
  if (!('mirrors' in found)) return null;
  const state = found.mirrors.find((each) => each.name === name)?.state;
  if (state === 'promoted') return { outcome: 'done', text: `Promoted mirror ${name}` };
  return state === 'promoting' ? null : { outcome: 'unchanged', text: `the promotion of ${name} was cancelled` };
}

function Actions(status: Status): VNode {
  const { name, state, failedTopics } = status;
  const post =
    (action: string, done: string): Submit =>
    (_, send) =>
      send(apiUrl(['mirrors', name, action]), { method: 'POST' }).then(() => `${done} mirror ${name}`);
  const promote: Submit = async (fields, send) => {
    await send(apiUrl(['mirrors', name, 'promote']), { method: 'POST', body: { force: fields('force') !== '' } });
    return {
      outcome: 'waiting',
      text: `the topics of ${name} become writable when its state is promoted`,
      check: () => promotion(name),
    };
  };
  const remove: Submit = async (_, send) => {
    await send(apiUrl(['mirrors', name], { deleteTopics: String(state !== 'promoted') }), { method: 'DELETE' });
    go(['mirrors']);
    return `Deleted mirror ${name}`;
  };
  return (
    <>
      {(state === 'running' || state === 'promoting') && (
        <Action label="Pause" needs="administer" submit="Pause it" onSubmit={post('pause', 'Paused')}>
          <p>
            Copying stops, and a promotion is cancelled. Resume it before the source's retention removes what is
            missing.
          </p>
        </Action>
      )}
      {state !== 'promoted' && (state !== 'running' || failedTopics.length > 0) && (
        <Action label="Resume" needs="administer" submit="Resume it" onSubmit={post('resume', 'Resumed')}>
          <p>Copying continues, failed topics are retried, and a promotion is cancelled.</p>
        </Action>
      )}
      {state !== 'promoted' && (
        <Action label="Promote" needs="administer" primary submit="Promote it" onSubmit={promote}>
          <p>
            At lag 0, copying ends for good and the topics become writable. Their own retention begins, and deletes what
            is beyond it. Stop the source's clients first: it is not fenced.
          </p>
          <label class="toggle">
            <input type="checkbox" name="force" />
            Do not wait: leave behind what was not copied (offsets: {amountText({ of: lagOf(status) })})
          </label>
        </Action>
      )}
      <Action
        label="Delete"
        needs="administer"
        effects={state === 'promoted' ? undefined : { path: ['mirrors', name, 'delete'] }}
        title={`Delete mirror ${name}`}
        danger
        submit="Delete for good"
        typedName={[name]}
        onSubmit={remove}
      >
        <p>
          {state === 'promoted'
            ? 'Its topics stay. After a failover, run flotilla mirror rescue first: it needs this mirror to save the records that only the source has.'
            : 'This also deletes its read-only topics here. To keep them, promote it first.'}
        </p>
      </Action>
    </>
  );
}

const PARTITION_COLUMNS: readonly Column<Row>[] = [
  { title: 'Topic', cell: ({ topic }) => <NameLink to="topics" name={topic} /> },
  { title: 'Partition', kind: 'number', cell: ({ partition }) => count(partition) },
  { title: 'End', kind: 'number', cell: ({ end }) => count(end) },
  { title: 'Source end', kind: 'number', cell: ({ sourceEnd }) => count(sourceEnd) },
  { title: 'Lag', kind: 'number', cell: ({ lag }) => count(lag) },
  { title: 'Skipped', kind: 'number', cell: ({ skipped }) => count(skipped) },
  { title: 'Diverges at', kind: 'number', cell: ({ divergesAt }) => count(divergesAt) },
  { title: 'Error', kind: 'wide', cell: ({ error }) => <bdi>{clipped(error ?? '', 500)}</bdi> },
];

const GROUP_COLUMNS: readonly Column<Status['skippedGroups'][number]>[] = [
  { title: 'Group', cell: ({ group }) => <NameLink to="groups" name={group} /> },
  { title: 'Reason', kind: 'wide', cell: ({ reason }) => <bdi>{clipped(reason, 500)}</bdi> },
];

const CONFIG_COLUMNS: readonly Column<NonNullable<Status['unappliedConfigs']>[number]>[] = [
  { title: 'Config', cell: ({ config }) => <bdi>{config}</bdi> },
  { title: 'Reason', cell: ({ reason }) => reason },
  { title: 'Topics', kind: 'number', cell: ({ topicCount }) => count(topicCount) },
  { title: 'Such as', kind: 'wide', cell: ({ topics }) => <bdi>{clipped(topics.join(', '), 500)}</bdi> },
];

/** Those with an error first. A topic that could not be created has no partitions. */
function rowsOf({ topics }: Status): readonly Row[] {
  const rows = topics.flatMap(({ topic, error, partitions }): Row[] =>
    partitions.length === 0
      ? [{ topic, error }]
      : partitions.map((each) => ({ ...each, topic, error: error ?? each.error })),
  );
  return rows.sort((left, right) => Number(left.error === null) - Number(right.error === null));
}

function lagOf({ lag, state, failedTopics: { length } }: Status): Figure {
  if (lag === null)
    return figureOf<number>(null, 'incomplete', state !== 'promoted' && 'the source or a leader did not respond');
  return figureOf(lag, 'incomplete', length > 0 && `without ${counted(length, 'failed topic')}`);
}

export function MirrorPage({ name }: { name: string }): VNode {
  const live = useLive<Status>(apiUrl(['mirrors', name]), STATUS_INTERVAL_MS);
  return (
    <>
      <Heading title={name} parent="Mirrors" badges={live.data && <State {...live.data} />}>
        {live.data && (
          <Subject of={live.data}>
            <Actions key={live.data.state} {...live.data} />
          </Subject>
        )}
      </Heading>
      <Loaded live={live}>
        {(status) => (
          <>
            {status.error !== null && <Notice tone="warn">Retrying: {visible(status.error)}</Notice>}
            {status.waitingFor !== null && <Notice tone="info">Waiting for {visible(status.waitingFor)}</Notice>}
            <div class="stats">
              <FigureStat label="Lag" of={lagOf(status)} note="offsets" />
              <Stat label="Topics" value={count(status.topicCount)} note={clipped(status.topicPattern, 60)} />
              <Stat label="Source" value={status.protocol} note={clipped(status.bootstrap.join(', '), 60)} />
              <Stat
                label="Commits copied"
                value={time(status.commitsCopiedAt)}
                note={`groups ${clipped(status.groupPattern, 60)}`}
              />
            </div>
            <Card title="Partitions">
              <PagedTable
                rows={rowsOf(status)}
                columns={PARTITION_COLUMNS}
                keyOf={({ topic, partition }) => `${topic}-${partition}`}
                empty={status.error === null ? 'No topic matches yet.' : 'No topic has been found yet.'}
              />
            </Card>
            {status.unappliedConfigs !== undefined && status.unappliedConfigs.length > 0 && (
              <Card title="Topic configs that are not applied">
                <Table
                  rows={status.unappliedConfigs}
                  columns={CONFIG_COLUMNS}
                  keyOf={({ config, reason }) => `${config} ${reason}`}
                />
              </Card>
            )}
            {status.skippedGroups.length > 0 && (
              <Card title="Groups whose commits are not copied">
                <Table rows={status.skippedGroups} columns={GROUP_COLUMNS} keyOf={({ group }) => group} />
              </Card>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}
