/** Shows a key, value or header as JSON, text or hex. It only ever creates text nodes. */
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../state/api.ts';
import { bytes, clipped, visible } from '../state/format.ts';
import { Choice, Notice } from './basics.tsx';

type Bytes = Api<'Bytes'>;
type ShownRecord = Pick<Api<'Records'>['records'][number], 'key' | 'value' | 'headers' | 'decoded'>;
type Decoded = NonNullable<ShownRecord['decoded']>['value'];
type View = 'JSON' | 'text' | 'hex';

const SHOWN_MAX = { JSON: 100_000, text: 200_000, hex: 16_384 };
const INDENT_MAX = 40;
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"(?:\s*:)?|\{\s*\}|\[\s*\]|[{}[\],]|[^\s{}[\],"]+/g;

function bytesOf(value: NonNullable<Bytes>): Uint8Array<ArrayBuffer> {
  return typeof value === 'string'
    ? new TextEncoder().encode(value)
    : Uint8Array.from(atob(value.base64), (each) => each.charCodeAt(0));
}

function hexOf(data: Uint8Array): string {
  return [...data].map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

function hexDump(data: Uint8Array): string {
  return Array.from({ length: Math.ceil(data.length / 16) }, (_, row) => {
    const line = data.subarray(row * 16, row * 16 + 16);
    const text = String.fromCodePoint(...line.map((byte) => (byte >= 32 && byte < 127 ? byte : 46)));
    return `${(row * 16).toString(16).padStart(6, '0')}  ${hexOf(line).padEnd(47)}  ${text}`;
  }).join('\n');
}

function isJson(value: Bytes): value is string {
  if (typeof value !== 'string' || value.length > SHOWN_MAX.JSON || !/^\s*[{[]/.test(value)) return false;
  try {
    JSON.parse(value);
    return true;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

/** Indents the tokens as they were written: parsing would round large integers and drop repeated keys. */
function highlighted(json: string): ComponentChildren {
  if (json.length > SHOWN_MAX.JSON) return clipped(json, SHOWN_MAX.JSON);
  let depth = 0;
  const newLine = (change: number): string => `\n${'  '.repeat(Math.min(INDENT_MAX, (depth += change)))}`;
  return [...json.matchAll(JSON_TOKEN)].map(([token]) => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    if (token.endsWith(':')) return <span class="key">{visible(token)} </span>;
    return <span class={token.startsWith('"') ? 'string' : 'literal'}>{visible(token)}</span>;
  });
}

/** The JSON of a key or value that was decoded with a schema, or else its bytes. */
export function readable(record: ShownRecord, part: 'key' | 'value'): Bytes {
  const decoded = record.decoded?.[part];
  return decoded !== undefined && 'json' in decoded ? decoded.json : record[part];
}

export function Preview({ value, length = 160 }: { value: Bytes; length?: number }): VNode {
  if (value === null || value === '') return <i class="muted">{value === null ? 'null' : 'empty'}</i>;
  if (typeof value === 'string') return <bdi class="mono">{clipped(value, length)}</bdi>;
  return (
    <span class="mono muted">
      {hexOf(bytesOf({ base64: value.base64.slice(0, 24) }))}
      {value.base64.length > 24 && ' …'}
    </span>
  );
}

export function download(name: string, content: BlobPart): void {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

export function Payload({ label, value, decoded }: { label: string; value: Bytes; decoded?: Decoded }): VNode | null {
  const schema = decoded !== undefined && 'json' in decoded ? decoded : null;
  const json = schema?.json ?? (isJson(value) ? value : null);
  const views: readonly View[] =
    json !== null ? ['JSON', 'text', 'hex'] : typeof value === 'string' ? ['text', 'hex'] : ['hex', 'text'];
  const [view, setView] = useState(views[0] ?? 'text');
  if (value === null) return null;
  const data = bytesOf(value);
  const shown = data.subarray(0, SHOWN_MAX[view]);
  const isWhole = view === 'JSON' || shown.length === data.length;
  return (
    <section class="payload" aria-label={label}>
      <header>
        <h3>{label}</h3>
        <span class="muted">
          {bytes(data.length)}
          {schema && `, ${schema.type} schema ${schema.schemaId}`}
          {!isWhole && `; the first ${bytes(shown.length)} are shown`}
        </span>
        <Choice label="Format" values={views} value={view} onChange={setView} />
        <button type="button" onClick={() => download(`${label.toLowerCase()}.bin`, data)}>
          Download
        </button>
      </header>
      {decoded !== undefined && 'error' in decoded && (
        <Notice tone="warn">Not decoded: {visible(decoded.error)}</Notice>
      )}
      <pre tabIndex={0}>
        {view === 'JSON'
          ? highlighted(json ?? '')
          : view === 'hex'
            ? hexDump(shown)
            : visible(new TextDecoder().decode(shown))}
      </pre>
    </section>
  );
}

export function RecordDetail({ record, children }: { record: ShownRecord; children?: ComponentChildren }): VNode {
  return (
    <div class="record">
      <Payload label="Value" value={record.value} decoded={record.decoded?.value} />
      <div>
        <Payload label="Key" value={record.key} decoded={record.decoded?.key} />
        {record.headers.length > 0 && <h3>Headers</h3>}
        <dl>
          {record.headers.slice(0, 200).map(({ key, value }, at) => (
            <div key={at}>
              <dt>
                <Preview value={key} />
              </dt>
              <dd>
                <Preview value={value} length={2000} />
              </dd>
            </div>
          ))}
        </dl>
        {children}
      </div>
    </div>
  );
}
