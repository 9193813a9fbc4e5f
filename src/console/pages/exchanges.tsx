/** Exchanges, bindings, policies and virtual hosts, one tab each, and the bindings of one queue. */
import type { ComponentChildren, VNode } from 'preact';
import { Badge, Card, Empty, Heading, Loaded, Notice, Tabs } from '../parts/basics.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Fields, Send, Submit } from '../parts/dialog.tsx';
import type { PreviewRequest } from '../parts/effects.tsx';
import { Subject } from '../parts/subject.tsx';
import { Pager, SearchBox, Table, useOffset } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api, Query } from '../state/api.ts';
import { clipped, count, counted, visible } from '../state/format.ts';
import { jsonOf, numberOf } from '../state/input.ts';
import { useLive } from '../state/live.ts';
import { link, usePlace } from '../state/router.ts';
import { PublishToExchange } from './exchange-publish.tsx';
import type { QueuePartProps } from './queues.tsx';

interface Rows {
  readonly exchanges: Api<'Exchanges'>['exchanges'][number];
  readonly bindings: Api<'Bindings'>['bindings'][number];
  readonly policies: Api<'Policies'>['policies'][number];
  readonly vhosts: Api<'Vhosts'>['vhosts'][number];
}

const TABS = ['exchanges', 'bindings', 'policies', 'vhosts'] as const;

const Text = ({ of }: { of: string }): VNode => <bdi class="mono">{visible(of)}</bdi>;

function Pairs({ of }: { of: Readonly<Record<string, unknown>> }): VNode {
  const pairs = Object.entries(of).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  return <bdi class="mono wrap">{clipped(pairs.join(' '), 300)}</bdi>;
}

function Link({ tab, query, text }: { tab: string; query: Query; text: string }): VNode {
  return (
    <a class="name" href={link(['exchanges', tab], query)}>
      <bdi>{visible(text)}</bdi>
    </a>
  );
}

function Delete({
  of,
  what,
  warning,
  needs = 'administer',
  effects,
  run,
}: {
  of?: { readonly instance: string };
  what: string;
  warning: string;
  needs?: 'administer' | 'change-routing';
  effects: PreviewRequest;
  run: (send: Send) => Promise<unknown>;
}): VNode {
  return (
    <Subject of={of}>
      <Action
        label="Delete"
        title={`Delete ${what}`}
        submit="Delete"
        needs={needs}
        effects={effects}
        danger
        onSubmit={(_, send) => run(send).then(() => `Deleted ${what}`)}
      >
        <p>{warning}</p>
      </Action>
    </Subject>
  );
}

const remove = (kind: string, name: string, vhost?: string) => (send: Send) =>
  send(apiUrl([kind, name], { vhost }), { method: 'DELETE' });
const VHOST: Column<{ readonly vhost: string }> = { title: 'Virtual host', cell: ({ vhost }) => <Text of={vhost} /> };

function Destination({ vhost, destination, destinationType, topic }: Rows['bindings']): VNode {
  if (destinationType === 'exchange')
    return <Link tab="bindings" query={{ vhost, source: destination }} text={destination} />;
  if (topic === null) return <Text of={destination} />;
  return (
    <a class="name" href={link(['queues', topic])}>
      <bdi>{visible(destination)}</bdi>
    </a>
  );
}

const COLUMNS: { readonly [Tab in keyof Rows]: readonly Column<Rows[Tab]>[] } = {
  exchanges: [
    VHOST,
    {
      title: 'Exchange',
      cell: ({ vhost, name, internal, autoDelete }) => (
        <>
          {name === '' ? (
            <span class="muted">(default)</span>
          ) : (
            <Link tab="bindings" query={{ vhost, source: name }} text={name} />
          )}{' '}
          {internal && <Badge>internal</Badge>} {autoDelete && <Badge>auto-delete</Badge>}
        </>
      ),
    },
    { title: 'Type', cell: ({ type }) => type },
    { title: 'Bindings', kind: 'number', cell: ({ bindings }) => count(bindings) },
    { title: 'Policy', cell: ({ policy }) => <Text of={policy ?? ''} /> },
    { title: 'Arguments', kind: 'wide', cell: (row) => <Pairs of={row.arguments} /> },
    {
      title: 'Actions',
      cell: ({ vhost, name, internal, instance }) => (
        <div class="actions">
          {!/^(amq\.|$)/.test(name) && (
            <Delete
              of={{ instance }}
              what={`exchange ${name}`}
              warning="Its publishers are refused from then on."
              needs="change-routing"
              effects={{ path: ['exchanges', name, 'delete'], query: { vhost } }}
              run={remove('exchanges', name, vhost)}
            />
          )}
          {!internal && <PublishToExchange vhost={vhost} name={name} />}
        </div>
      ),
    },
  ],
  bindings: [
    VHOST,
    { title: 'Exchange', cell: ({ vhost, source }) => <Link tab="bindings" query={{ vhost, source }} text={source} /> },
    { title: 'Routing key', cell: ({ routingKey }) => <Text of={routingKey} /> },
    { title: 'To', cell: ({ destinationType }) => destinationType },
    { title: 'Destination', cell: (row) => <Destination {...row} /> },
    { title: 'Arguments', kind: 'wide', cell: (row) => <Pairs of={row.arguments} /> },
    {
      title: 'Actions',
      cell: ({ vhost, topic: _topic, ...body }) => (
        <Delete
          what={`the binding from ${body.source} to ${body.destination}`}
          warning="Messages that only this binding routes are dropped from then on. Those that are already queued stay."
          needs="change-routing"
          effects={{ path: ['bindings', 'delete'], query: { vhost }, body }}
          run={(send) => send(apiUrl(['bindings', 'delete'], { vhost }), { method: 'POST', body })}
        />
      ),
    },
  ],
  policies: [
    VHOST,
    { title: 'Policy', cell: ({ name }) => <Text of={name} /> },
    { title: 'Pattern', cell: ({ pattern }) => <Text of={pattern} /> },
    { title: 'Applies to', cell: ({ applyTo }) => applyTo },
    { title: 'Priority', kind: 'number', cell: ({ priority }) => count(priority) },
    { title: 'Definition', kind: 'wide', cell: ({ definition }) => <Pairs of={definition} /> },
    {
      title: 'Actions',
      cell: (row) => (
        <div class="actions">
          <EditPolicy {...row} />
          <Delete
            of={row}
            what={`policy ${row.name}`}
            warning="The queues that it matches change at once."
            effects={{ path: ['policies', row.name, 'delete'], query: { vhost: row.vhost } }}
            run={remove('policies', row.name, row.vhost)}
          />
        </div>
      ),
    },
  ],
  vhosts: [
    {
      title: 'Virtual host',
      kind: 'wide',
      cell: ({ name }) => <Link tab="exchanges" query={{ vhost: name }} text={name} />,
    },
    ...(['exchanges', 'queues', 'bindings', 'policies'] as const).map((field): Column<Rows['vhosts']> => ({
      title: field.replace(/^./, (first) => first.toUpperCase()),
      kind: 'number',
      cell: (row) => (
        <a href={link(field === 'queues' ? [field] : ['exchanges', field], { vhost: row.name })}>{count(row[field])}</a>
      ),
    })),
    {
      title: 'Actions',
      cell: ({ name, instance, queues, exchanges, bindings }) =>
        name !== '/' && (
          <Delete
            of={{ instance }}
            what={`virtual host ${name}`}
            warning={
              `This deletes ${counted(queues, 'queue')}, ${counted(exchanges, 'exchange')} and ` +
              `${counted(bindings, 'binding')} for good, with the permissions on it.`
            }
            effects={{ path: ['vhosts', name, 'delete'] }}
            run={remove('vhosts', name)}
          />
        ),
    },
  ],
};

const tableOf = (label: string, text: string): unknown =>
  jsonOf(`The field ${label}`, text.trim() || '{}', 'Write an object with quoted keys, such as {"key": "value"}.');

interface Filter {
  readonly vhost?: string | undefined;
  readonly source?: string | undefined;
  readonly destination?: string;
}

interface Creation {
  readonly noun: string;
  readonly fields: (source: string, destination: string) => ComponentChildren;
  readonly body: (fields: Fields) => object;
}

function PolicyFields({ of }: { of?: Rows['policies'] }): VNode {
  return (
    <>
      <Field label="Pattern" name="pattern" hint="^jobs" initial={of?.pattern ?? ''} required={of?.pattern !== ''} />
      <Field label="Applies to" name="target" hint="all (default), queues or exchanges" initial={of?.applyTo ?? ''} />
      <Field label="Priority" name="priority" type="number" hint="0" initial={String(of?.priority ?? '')} />
      <Field
        label="Definition"
        name="definition"
        type="lines"
        hint='{"message-ttl": 60000}'
        initial={of ? JSON.stringify(of.definition) : ''}
        required
      />
    </>
  );
}

function EditPolicy(policy: Rows['policies']): VNode {
  const { vhost, name } = policy;
  const bodyOf = (fields: Fields): object => ({ ...CREATIONS.policies.body(fields), name });
  const save: Submit = async (fields, send) => {
    await send(apiUrl(['policies'], { vhost }), { method: 'POST', body: bodyOf(fields) });
    return `Changed policy ${name}`;
  };
  return (
    <Subject of={policy}>
      <Action
        label="Edit"
        needs="administer"
        effects={(fields) => ({ path: ['policies'], query: { vhost }, body: bodyOf(fields) })}
        title={`Edit policy ${name}`}
        submit="Save"
        onSubmit={save}
      >
        <PolicyFields of={policy} />
      </Action>
    </Subject>
  );
}

const CREATIONS: Readonly<Record<keyof Rows, Creation>> = {
  exchanges: {
    noun: 'exchange',
    fields: () => (
      <>
        <Field label="Name" name="name" required />
        <Field
          label="Type"
          name="type"
          hint="direct (default), topic, fanout, headers, x-consistent-hash or x-modulus-hash"
        />
        <Field label="Arguments" name="arguments" type="lines" hint='{"alternate-exchange": "unrouted"}' />
      </>
    ),
    body: (fields) => ({
      name: fields('name'),
      type: fields('type') || 'direct',
      arguments: tableOf('Arguments', fields('arguments')),
    }),
  },
  bindings: {
    noun: 'binding',
    fields: (source, destination) => (
      <>
        <Field label="From exchange" name="source" initial={source} required />
        <Field label="Destination" name="destination" initial={destination} required />
        <Field label="Kind of destination" name="type" hint="queue (default) or exchange" />
        <Field label="Routing key" name="key" />
        <Field label="Arguments" name="arguments" type="lines" hint='{"x-match": "all", "region": "eu"}' />
      </>
    ),
    body: (fields) => ({
      source: fields('source'),
      destination: fields('destination'),
      destinationType: fields('type') || 'queue',
      routingKey: fields('key'),
      arguments: tableOf('Arguments', fields('arguments')),
    }),
  },
  policies: {
    noun: 'policy',
    fields: () => (
      <>
        <Field label="Name" name="name" required />
        <PolicyFields />
      </>
    ),
    body: (fields) => ({
      name: fields('name'),
      pattern: fields('pattern'),
      applyTo: fields('target') || 'all',
      priority: numberOf(fields('priority')),
      definition: tableOf('Definition', fields('definition')),
    }),
  },
  vhosts: {
    noun: 'virtual host',
    fields: () => <Field label="Name" name="name" required />,
    body: (fields) => ({ name: fields('name') }),
  },
};

function Create({ tab, vhost = '/', source = '', destination = '' }: { tab: keyof Rows } & Filter): VNode {
  const { noun, fields, body } = CREATIONS[tab];
  const submit: Submit = async (given, send) => {
    await send(apiUrl([tab], { vhost: given('vhost') }), { method: 'POST', body: body(given) });
    return `Created the ${noun}`;
  };
  return (
    <Subject of={tab === 'policies' ? { instance: 'policy:none' } : null}>
      <Action
        label={`Create ${noun}`}
        needs={tab === 'policies' || tab === 'vhosts' ? 'administer' : 'change-routing'}
        effects={
          tab === 'policies'
            ? (given) => ({ path: [tab], query: { vhost: given('vhost') }, body: body(given) })
            : undefined
        }
        primary
        submit="Create"
        onSubmit={submit}
      >
        {fields(source, destination)}
        {tab !== 'vhosts' && <Field label="Virtual host" name="vhost" initial={vhost} required />}
      </Action>
    </Subject>
  );
}

function List<Tab extends keyof Rows>({
  tab,
  filter,
  empty,
  action,
}: {
  tab: Tab;
  filter: Filter;
  empty: string;
  action?: VNode;
}): VNode {
  const { search } = usePlace().query;
  const live = useLive<Record<Tab, Rows[Tab][]> & { total: number }>(
    apiUrl([tab], { ...filter, search, offset: useOffset() }),
    5000,
  );
  return (
    <Card
      actions={
        <>
          <SearchBox label={`Filter ${tab}`} />
          {action}
        </>
      }
    >
      <Loaded live={live}>
        {(data) => (
          <>
            <Table<Rows[Tab]>
              rows={data[tab]}
              columns={COLUMNS[tab]}
              keyOf={(row) =>
                'name' in row ? JSON.stringify(['vhost' in row && row.vhost, row.name]) : JSON.stringify(row)
              }
              empty={search ? 'Nothing matches.' : empty}
            />
            <Pager total={data.total} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

export function QueueBindings({ queue: { vhost, displayName } }: QueuePartProps): VNode {
  const filter = { vhost, destination: displayName };
  return (
    <List
      tab="bindings"
      filter={filter}
      empty="No bindings. The default exchange routes to it by its name."
      action={<Create tab="bindings" {...filter} />}
    />
  );
}

/** Without it, a deleted exchange would look like one that has no bindings. */
function MissingExchange({ vhost, name }: { vhost: string | undefined; name: string }): VNode | null {
  const { data } = useLive<Api<'Exchanges'>>(apiUrl(['exchanges'], { vhost, search: name, limit: 1000 }), 30_000);
  if (data === null || data.total > data.exchanges.length || data.exchanges.some((each) => each.name === name))
    return null;
  return <Notice tone="bad">There is no exchange "{visible(name)}".</Notice>;
}

export function ExchangesPage({ name }: { name: string | undefined }): VNode {
  const tab = TABS.find((each) => each === (name ?? 'exchanges'));
  const { vhost, source } = usePlace().query;
  if (tab === undefined) return <Empty>There is no such tab.</Empty>;
  const filters = [vhost !== undefined && `in ${vhost}`, source !== undefined && `from ${source}`]
    .filter(Boolean)
    .join(' ');
  const badge = filters !== '' && (
    <Badge>
      <bdi>{visible(filters)}</bdi> <a href={link(['exchanges', tab])}>show all</a>
    </Badge>
  );
  return (
    <>
      <Heading title="Exchanges" badges={badge}>
        {source !== undefined && <PublishToExchange vhost={vhost ?? '/'} name={source} />}
        <Create tab={tab} vhost={vhost} source={source} />
      </Heading>
      <Tabs base={['exchanges']} query={{ vhost }} tabs={TABS} current={tab} />
      {tab === 'policies' && (
        <p class="muted">
          Policies cover exchanges, and the queues that were declared over AMQP or STOMP or imported as such. For any
          other queue, such as one that was created here, use its Policy tab.
        </p>
      )}
      {source !== undefined && <MissingExchange vhost={vhost} name={source} />}
      <List
        tab={tab}
        filter={tab === 'vhosts' ? {} : { vhost, ...(tab === 'bindings' && { source }) }}
        empty={`No ${tab}.`}
      />
    </>
  );
}
