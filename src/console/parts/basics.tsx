/** The small components that every page is made of. */
import type { ComponentChildren, VNode } from 'preact';
import type { Query } from '../state/api.ts';
import { time, visible } from '../state/format.ts';
import type { Live } from '../state/live.ts';
import { connected } from '../state/live.ts';
import { link } from '../state/router.ts';

export type Tone = 'ok' | 'warn' | 'bad' | 'info' | 'plain';

interface Parent {
  readonly children?: ComponentChildren;
}

export function Badge({
  tone = 'plain',
  title,
  children,
}: Parent & { tone?: Tone; title?: string | undefined }): VNode {
  return (
    <span class={`badge ${tone}`} title={title}>
      {children}
    </span>
  );
}

export function Notice({ tone, children }: Parent & { tone: Tone }): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  );
}

export function Empty({ children }: Parent): VNode {
  return <p class="empty">{children}</p>;
}

export function Card({ title, actions, children }: Parent & { title?: string; actions?: ComponentChildren }): VNode {
  return (
    <section class="card" aria-label={title}>
      {(title ?? actions) !== undefined && (
        <header>
          {title !== undefined && <h2>{title}</h2>}
          {actions}
        </header>
      )}
      {children}
    </section>
  );
}

export function Stat({
  label,
  value,
  note,
  tone = 'plain',
}: {
  label: string;
  value: ComponentChildren;
  note?: ComponentChildren;
  tone?: Tone;
}): VNode {
  return (
    <div class={`stat ${tone}`} role="group" aria-label={label}>
      <span>{label}</span>
      <strong>{value}</strong>
      <small>{note}</small>
    </div>
  );
}

export function Heading({
  title,
  parent,
  badges,
  children,
}: Parent & { title: string; parent?: string; badges?: ComponentChildren }): VNode {
  document.title = `${visible(title)} · Flotilla`;
  return (
    <header class="heading">
      <h1>
        {parent !== undefined && <a href={link([parent.toLowerCase()])}>{parent}</a>}
        <bdi>{visible(title)}</bdi>
      </h1>
      {badges}
      <div class="actions">{children}</div>
    </header>
  );
}

export function Tabs({
  base,
  query,
  tabs,
  current,
}: {
  base: readonly string[];
  query?: Query;
  tabs: readonly string[];
  current: string;
}): VNode {
  return (
    <>
      <nav class="tabs" aria-label="Sections">
        {tabs.map((tab) => (
          <a key={tab} href={link([...base, tab], query)} aria-current={tab === current ? 'page' : undefined}>
            {tab.replaceAll('-', ' ')}
          </a>
        ))}
      </nav>
      {!tabs.includes(current) && <Empty>There is no such tab.</Empty>}
    </>
  );
}

export function Choice<Value extends string>(props: {
  label: string;
  values: readonly Value[];
  value: Value;
  onChange: (value: Value) => void;
}): VNode {
  return (
    <div class="choice" role="group" aria-label={props.label}>
      {props.values.map((value) => (
        <button key={value} type="button" aria-pressed={value === props.value} onClick={() => props.onChange(value)}>
          {value}
        </button>
      ))}
    </div>
  );
}

export function Meter({ share, tone = 'info' }: { share: number; tone?: Tone }): VNode {
  return (
    <span class={`meter ${tone}`}>
      <i style={{ width: `${Math.min(1, Math.max(0, share || 0)) * 100}%` }} />
    </span>
  );
}

export function NameLink({ to, name }: { to: string; name: string }): VNode {
  return (
    <a class="name" href={link([to, name])}>
      <bdi>{visible(name)}</bdi>
    </a>
  );
}

export function NodeLink({ node, children }: Parent & { node: number }): VNode {
  return (
    <a class="node-link" href={link(['nodes', String(node)])}>
      {children ?? `node ${node}`}
    </a>
  );
}

/** The ids, separated by commas. */
export function NodeLinks({ nodes, none = '–' }: { nodes: readonly number[]; none?: string }): VNode {
  const links = nodes.map((node, at) => [
    at > 0 && ', ',
    <NodeLink key={node} node={node}>
      {node}
    </NodeLink>,
  ]);
  return <span>{nodes.length === 0 ? none : links}</span>;
}

/** Shows the last response, and above it what it lacks and why a later request failed. The banner covers a lost connection. */
export function Loaded<T>({
  live: { data, error, time: loadedAt },
  children,
}: {
  live: Live<T>;
  children: (data: T) => ComponentChildren;
}): VNode {
  const { missingNodes: missing = [], notes = [] }: { missingNodes?: readonly number[]; notes?: readonly string[] } =
    data ?? {};
  return (
    <>
      {error !== null && (connected.value || data === null) && (
        <Notice tone={data === null ? 'bad' : 'warn'}>
          {visible(error.message)}
          {data !== null && `. This is the state of ${time(loadedAt)}.`}
        </Notice>
      )}
      {missing.length > 0 && (
        <Notice tone="warn">
          No response from node <NodeLinks nodes={missing} />; its share of this view is missing.
        </Notice>
      )}
      {notes.map((note) => (
        <Notice key={note} tone="warn">
          {visible(note)}
        </Notice>
      ))}
      {data === null ? error === null && <div class="loading" role="status" aria-label="Loading" /> : children(data)}
    </>
  );
}
