/** Export and import of definitions, and the list of ACLs. */
import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { Badge, Heading, Notice } from '../parts/basics.tsx';
import { Action } from '../parts/dialog.tsx';
import type { Preview, Send } from '../parts/dialog.tsx';
import { Effects, readPreview } from '../parts/effects.tsx';
import { download } from '../parts/payload.tsx';
import { announce } from '../parts/result.tsx';
import type { Result } from '../parts/result.tsx';
import { Table } from '../parts/table.tsx';
import { useMay } from '../state/abilities.ts';
import { apiUrl, request, RequestError } from '../state/api.ts';
import type { Api, RequestOptions } from '../state/api.ts';
import { counted, visible } from '../state/format.ts';
import { jsonOf } from '../state/input.ts';
import { Acls } from './acls.tsx';

type Results = Api<'Imported'>['results'];

const ROWS_MAX = 500;
const FAILURES_NAMED_MAX = 3;

const isChange = ({ action, error }: Results[number]): boolean =>
  error === null && (action === 'create' || action === 'update');
const urgency = ({ action, error }: Results[number]): number => (error !== null ? 2 : Number(action === 'skip'));

function Changes({ results }: { results: Results }): VNode {
  const changed = results.filter(({ action, error }) => action !== 'unchanged' || error !== null);
  return (
    <>
      <Table
        rows={changed.sort((left, right) => urgency(right) - urgency(left)).slice(0, ROWS_MAX)}
        keyOf={(row) => results.indexOf(row)}
        empty="The cluster already has all of these definitions."
        columns={[
          {
            title: 'Action',
            cell: ({ action, kind, error }) => (
              <Badge tone={error !== null ? 'bad' : action === 'skip' ? 'warn' : 'info'}>
                {error === null ? action : 'refused:'} {kind}
              </Badge>
            ),
          },
          {
            title: 'Item',
            kind: 'wide',
            cell: ({ name, changes, error }) => (
              <div class="wrap">
                {visible(name)}
                <small>{visible(error ?? changes.join('\n'))}</small>
              </div>
            ),
          },
        ]}
      />
      {changed.length > ROWS_MAX && <p>And {counted(changed.length - ROWS_MAX, 'more item')}.</p>}
    </>
  );
}

async function runImport(send: Send, url: string, options: RequestOptions): Promise<string | Result> {
  const { results } = await send<Api<'Imported'>>(url, options).catch((error: unknown) => {
    const body = error instanceof RequestError ? (error.body as Partial<Api<'Imported'>> | null) : null;
    if (body?.dryRun !== false) throw error;
    return body as Api<'Imported'>;
  });
  const applied = `Applied ${counted(results.filter(isChange).length, 'change')}`;
  const failed = results.filter(({ error }) => error !== null);
  if (failed.length === 0) return applied;
  const reasons = failed.slice(0, FAILURES_NAMED_MAX).map(({ kind, name, error }) => `${kind} ${name}: ${error}`);
  const text = `${applied}, and ${counted(failed.length, 'item')} failed, such as ${reasons.join('; ')}`;
  return { outcome: results.some(isChange) ? 'partial' : 'failed', text };
}

/** Anything that is not a valid file stays, so that the node can say what is wrong with it. */
function withoutFactors(parsed: unknown): unknown {
  if (typeof parsed !== 'object' || parsed === null) return parsed;
  const { topics, clusterConfigs } = parsed as Partial<Api<'Definitions'>>;
  return {
    ...parsed,
    ...(Array.isArray(topics) && { topics: topics.map((topic) => ({ ...topic, replicationFactor: undefined })) }),
    ...(clusterConfigs && { clusterConfigs: { ...clusterConfigs, 'default.replication.factor': undefined } }),
  };
}

function Import(): VNode {
  const file = useRef<HTMLInputElement>(null);
  const preview: Preview = async (fields, send) => {
    const text = (await file.current?.files?.[0]?.text()) ?? '';
    const parsed = jsonOf('The file', text, 'Choose an export of Flotilla or RabbitMQ.');
    const body = fields('ownFactor') === '' ? parsed : withoutFactors(parsed);
    const options = { method: 'POST', body };
    const query = {
      users: fields('users') !== '',
      parameters: fields('parameters') !== '',
      acls: String(fields('withoutAcls') === ''),
    };
    const {
      results,
      instance = '',
      allOrNothing,
    } = await send<Api<'Imported'>>(apiUrl(['definitions'], { ...query, dryRun: true }), options);
    const isRefused = allOrNothing === true && results.some(({ error }) => error !== null);
    const changed = fields('withoutAcls') === '' ? body : { ...(body as object), acls: undefined };
    const effects = isRefused
      ? null
      : await readPreview({ path: ['definitions'], query: { parameters: query.parameters }, body: changed });
    return {
      view: (
        <>
          {isRefused && (
            <Notice tone="bad">This file is imported whole or not at all. Fix or leave out what is refused.</Notice>
          )}
          {effects && <Effects {...effects} />}
          <Changes results={results} />
        </>
      ),
      apply:
        isRefused || !results.some(isChange)
          ? null
          : (post) => runImport(post, apiUrl(['definitions'], query), { ...options, instances: [instance] }),
    };
  };
  return (
    <Action label="Import" needs="import-definitions" title="Import definitions" submit="Apply" onPreview={preview}>
      <p>
        An import creates and updates. It deletes no definition, but a config can delete records. The file is an export
        of Flotilla or RabbitMQ.
      </p>
      <input type="file" aria-label="Definitions file" accept=".json" required ref={file} />
      <label class="toggle">
        <input type="checkbox" name="users" />
        Also import RabbitMQ's users and permissions
      </label>
      <label class="toggle">
        <input type="checkbox" name="parameters" />
        Also import RabbitMQ's operator policies, limits and other parameters
      </label>
      <label class="toggle">
        <input type="checkbox" name="withoutAcls" />
        Leave out the ACLs
      </label>
      <label class="toggle">
        <input type="checkbox" name="ownFactor" />
        Use this cluster's replication factor instead of the file's
      </label>
    </Action>
  );
}

async function exportDefinitions(): Promise<void> {
  const file = await request<Api<'Definitions'>>(apiUrl(['definitions']));
  download('flotilla-definitions.json', `${JSON.stringify(file, null, 2)}\n`);
  const omitted = file.omittedSchedules?.length ?? 0;
  if (omitted > 0)
    announce({
      outcome: 'partial',
      text: `the export lacks the schedules of ${counted(omitted, 'queue')}; see omittedSchedules in it`,
    });
}

export function DefinitionsPage(): VNode {
  const mayExport = useMay('export-definitions');
  return (
    <>
      <Heading title="Definitions">
        <Import />
        {mayExport && (
          <button
            type="button"
            class="primary"
            onClick={() =>
              void exportDefinitions().catch((error: Error) =>
                announce({ outcome: 'failed', text: `Export: ${error.message}` }),
              )
            }
          >
            Export
          </button>
        )}
      </Heading>
      <p class="muted">
        An export holds the topics, queues, exchanges, bindings, policies, configs and ACLs as one JSON file, without
        records or passwords.
      </p>
      <Acls />
    </>
  );
}
