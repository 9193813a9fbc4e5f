/** The configs of a topic, each with a form that changes it. */
import type { VNode } from 'preact';
import { Badge, Card, Loaded } from '../parts/basics.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Submit } from '../parts/dialog.tsx';
import { SearchBox, Table } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { bytes, clipped, exactDuration } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { usePlace } from '../state/router.ts';

type Config = Api<'TopicConfigs'>['configs'][number];

function readable({ key, value }: Config): string | null {
  const number = Number(value);
  if (number > Number.MAX_SAFE_INTEGER) return 'unlimited';
  if (!(number >= 1000)) return null;
  return key.endsWith('.ms') ? exactDuration(number) : key.endsWith('.bytes') ? bytes(number) : null;
}

function Edit({ url, config: { key, value, documentation } }: { url: string; config: Config }): VNode {
  const save: Submit = async (fields, send) => {
    const isReset = fields('reset') !== '';
    await send(url, { method: 'PATCH', body: { [key]: isReset ? null : fields('value').trim() } });
    return isReset ? `Reset ${key}` : `Changed ${key}`;
  };
  return (
    <Action label="Edit" title={key} submit="Save" onSubmit={save}>
      <p>{documentation}</p>
      {/^(retention\.|cleanup\.policy)/.test(key) && (
        <p>
          <b>This change can delete records at once.</b>
        </p>
      )}
      <Field
        label={key.endsWith('.ms') ? 'Value, such as 7d' : key.endsWith('.bytes') ? 'Value, such as 1GB' : 'Value'}
        name="value"
        initial={value ?? ''}
      />
      <label class="toggle">
        <input type="checkbox" name="reset" />
        Use the default instead
      </label>
    </Action>
  );
}

export function TopicConfigs({ topic, prefix = '' }: { topic: string; prefix?: string }): VNode {
  const url = apiUrl(['topics', topic, 'configs']);
  const live = useLive<Api<'TopicConfigs'>>(url, 30_000);
  const { search = '' } = usePlace().query;
  const isOwn = ({ source }: Config): number => Number(source === 'topic');
  return (
    <Card actions={<SearchBox label="Filter configs" />}>
      <Loaded live={live}>
        {({ configs }) => (
          <Table
            rows={configs
              .filter(({ key }) => key.startsWith(prefix) && key.includes(search))
              .sort((left, right) => isOwn(right) - isOwn(left))}
            keyOf={({ key }) => key}
            empty="No config matches."
            columns={[
              {
                title: 'Config',
                kind: 'wide',
                cell: ({ key, documentation }) => (
                  <div class="wrap">
                    <span class="mono">{key}</span>
                    <small>{documentation}</small>
                  </div>
                ),
              },
              {
                title: 'Value',
                cell: (config) => (
                  <>
                    <span class="mono">{clipped(config.value ?? '', 40)}</span>
                    <small>{readable(config)}</small>
                  </>
                ),
              },
              {
                title: 'Source',
                cell: ({ source, layer }) => (
                  <Badge tone={source === 'topic' ? 'info' : 'plain'}>{layer ?? source}</Badge>
                ),
              },
              { title: '', cell: (config) => !config.readOnly && <Edit url={url} config={config} /> },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
