/** Creates and deletes the subscription of a group, and shows and changes its own configs. */
import type { VNode } from 'preact';
import { Card } from '../parts/basics.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Send, Submit } from '../parts/dialog.tsx';
import type { PreviewRequest } from '../parts/effects.tsx';
import { labelOf } from '../parts/queue-name.tsx';
import type { Named } from '../parts/queue-name.tsx';
import { Table } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import { configsOf, configText } from '../state/config-values.ts';
import { clipped, visible } from '../state/format.ts';
import { go } from '../state/router.ts';

interface Pair {
  readonly topic: string;
  readonly group: string;
}

const CONFIGS_LABEL = 'Configs, one key=value per line';
const CONFIGS_HINT = 'queue.filter.tags=paid\nqueue.delivery.limit=5';

function subscribe(send: Send, topic: string, body: object): Promise<unknown> {
  return send(apiUrl(['queues', topic, 'subscriptions']), { method: 'POST', body });
}

function previewOf({ topic, group }: Pair, body: object): PreviewRequest {
  return { path: ['queues', topic, 'subscription-configs'], query: { group }, body };
}

/** For a group that has subscribed already, it changes the configs. */
export function Subscribe({ of }: { of: Named }): VNode {
  const save: Submit = async (fields, send) => {
    const group = fields('group');
    await subscribe(send, of.topic, {
      group,
      from: fields('earliest') === '' ? 'latest' : 'earliest',
      configs: configsOf(fields('configs')),
    });
    return `Subscribed ${group}`;
  };
  return (
    <Action
      label="Subscribe"
      needs="subscribe"
      on={of}
      effects={(fields) => previewOf({ topic: of.topic, group: fields('group') }, configsOf(fields('configs')))}
      title={`Subscribe to ${labelOf(of)}`}
      submit="Subscribe"
      onSubmit={save}
    >
      <Field label="Group" name="group" required />
      <Field label={CONFIGS_LABEL} name="configs" type="lines" hint={CONFIGS_HINT} />
      <label class="toggle">
        <input type="checkbox" name="earliest" />
        Include the messages that are already stored
      </label>
    </Action>
  );
}

export function Unsubscribe({ of, group }: { of: Named; group: string }): VNode {
  const remove: Submit = async (_, send) => {
    await send(apiUrl(['queues', of.topic, 'subscriptions'], { group }), { method: 'DELETE' });
    go(['queues', of.topic]);
    return `Unsubscribed ${group}`;
  };
  return (
    <Action
      label="Unsubscribe"
      needs="unsubscribe"
      on={{ topic: of.topic, group }}
      effects={{ path: ['queues', of.topic, 'unsubscribe'], query: { group } }}
      title={`Unsubscribe ${group} from ${labelOf(of)}`}
      danger
      submit="Delete it"
      onSubmit={remove}
    >
      <p>This deletes the subscription with its unfinished messages and its configs. It cannot be undone.</p>
    </Action>
  );
}

export function SubscriptionConfigs({
  topic,
  group,
  configs,
}: Pair & { configs: Readonly<Record<string, string>> }): VNode {
  const change = async (send: Send, changes: Readonly<Record<string, string | null>>): Promise<string> => {
    await subscribe(send, topic, { group, configs: changes });
    return `Changed the subscription of ${group}`;
  };
  const set = (
    <Action
      label="Set"
      needs="configure"
      on={{ topic, group }}
      effects={(fields) => previewOf({ topic, group }, configsOf(fields('configs')))}
      title={`Configs of ${group}`}
      submit="Save"
      onSubmit={(fields, send) => change(send, configsOf(fields('configs')))}
    >
      <Field label={CONFIGS_LABEL} name="configs" type="lines" hint={CONFIGS_HINT} />
    </Action>
  );
  const remove = (key: string): VNode => (
    <Action
      label="Remove"
      needs="configure"
      on={{ topic, group }}
      effects={previewOf({ topic, group }, { [key]: null })}
      title={key}
      submit="Remove"
      onSubmit={(_, send) => change(send, { [key]: null })}
    >
      <p>The value of the group applies instead, or else that of the topic.</p>
    </Action>
  );
  return (
    <Card title="This subscription" actions={set}>
      <Table
        rows={Object.entries(configs)}
        keyOf={([key]) => key}
        empty="It has no configs of its own. Those of the group apply, then those of the topic."
        columns={[
          { title: 'Config', kind: 'wide', cell: ([key]) => <span class="mono">{key}</span> },
          {
            title: 'Value',
            cell: ([key, value]) => (
              <bdi class="mono" title={visible(value)}>
                {clipped(configText(key, value), 80)}
              </bdi>
            ),
          },
          { title: '', cell: ([key]) => remove(key) },
        ]}
      />
    </Card>
  );
}
