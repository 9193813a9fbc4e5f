/** The search that Ctrl-K or / opens: jumps to a page, topic or group by keyboard. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { go, link } from '../state/router.ts';
import { Badge } from './basics.tsx';
import { Modal } from './dialog.tsx';
import { labelOf } from './queue-name.tsx';

const PER_KIND = 6;

export function Jump({ pages, onClose }: { pages: readonly string[]; onClose: () => void }): VNode {
  const [{ search, at }, setState] = useState({ search: '', at: 0 });
  const query = { search, limit: PER_KIND };
  const topics = useLive<Api<'Topics'>>(search === '' ? null : apiUrl(['topics'], query), null).data?.topics ?? [];
  const groups = useLive<Api<'Groups'>>(search === '' ? null : apiUrl(['groups'], query), null).data?.groups ?? [];
  const found = [
    ...pages
      .filter((page) => page.toLowerCase().includes(search.toLowerCase()))
      .map((name) => ({ kind: 'page', name, to: [name.toLowerCase()] })),
    ...topics.map((each) => {
      const kind = each.queueMode === 'none' ? 'topic' : 'queue';
      return { kind, name: labelOf(each), to: [`${kind}s`, each.topic] };
    }),
    ...groups.map(({ group: name }) => ({ kind: 'group', name, to: ['groups', name] })),
  ];
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: found.length - 1 }[event.key];
    const chosen = event.key === 'Enter' ? found[at] : undefined;
    if (step === undefined && chosen === undefined) return;
    event.preventDefault();
    if (chosen === undefined) return setState({ search, at: (at + (step ?? 0)) % found.length || 0 });
    go(chosen.to);
    onClose();
  };
  return (
    <Modal title="Go to" onClose={onClose}>
      <div class="jump">
        <input
          aria-label="Page, topic, queue or group"
          placeholder="Page, topic, queue or group"
          value={search}
          onKeyDown={onKeyDown}
          onInput={(event) => setState({ search: event.currentTarget.value, at: 0 })}
        />
        {found.map(({ kind, name, to }, index) => (
          <a key={link(to)} href={link(to)} aria-current={index === at} onClick={onClose}>
            <bdi>{visible(name)}</bdi>
            <Badge>{kind}</Badge>
          </a>
        ))}
      </div>
    </Modal>
  );
}
