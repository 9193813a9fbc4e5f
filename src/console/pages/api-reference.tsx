/** A reference of the HTTP API, drawn from the node's OpenAPI document. */
import type { VNode } from 'preact';
import { Badge, Card, Heading, Loaded } from '../parts/basics.tsx';
import { apiUrl } from '../state/api.ts';
import { useLive } from '../state/live.ts';

interface Schema {
  readonly type?: string;
  readonly const?: unknown;
  readonly default?: unknown;
  readonly description?: string;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
}

type Content = { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };

interface Operation {
  readonly summary: string;
  readonly description: string;
  readonly tags: readonly string[];
  readonly parameters: readonly { readonly name: string; readonly in: string; readonly schema: Schema }[];
  readonly requestBody?: Content;
  readonly responses: { readonly 200: Content };
}

const METHOD_TONES: Readonly<Record<string, 'ok' | 'bad' | 'info'>> = { get: 'ok', delete: 'bad' };

function typeText({ type = 'any', anyOf, items, properties, required, const: constant }: Schema, indent = ''): string {
  if (constant !== undefined) return JSON.stringify(constant);
  if (anyOf) return anyOf.map((each) => typeText(each, indent)).join(' | ');
  if (items) return `${typeText(items, indent)}[]`;
  if (properties === undefined) return type;
  const lines = Object.entries(properties).map(([name, field]) => {
    const notes = [
      field.description,
      field.default === undefined ? undefined : `Default: ${JSON.stringify(field.default)}`,
    ].filter(Boolean);
    const mark = required?.includes(name) === true ? '' : '?';
    const comment = notes.length > 0 ? `  // ${notes.join(' ')}` : '';
    return `${indent}  ${name}${mark}: ${typeText(field, `${indent}  `)}${comment}\n`;
  });
  return `{\n${lines.join('')}${indent}}`;
}

function Endpoint({ path, method, operation }: { path: string; method: string; operation: Operation }): VNode {
  const query = operation.parameters
    .filter((each) => each.in === 'query')
    .map(({ name, schema }) => [name, schema] as const);
  const schemas = {
    Query: query.length === 0 ? undefined : { properties: Object.fromEntries(query) },
    Body: Object.values(operation.requestBody?.content ?? {})[0]?.schema,
    Response: Object.values(operation.responses[200].content)[0]?.schema,
  };
  return (
    <details class="endpoint">
      <summary>
        <Badge tone={METHOD_TONES[method] ?? 'info'}>{method.toUpperCase()}</Badge>
        <span class="mono">{path}</span>
        <span class="muted">{operation.summary}</span>
      </summary>
      <p>{operation.description}</p>
      {Object.entries(schemas).map(
        ([title, schema]) =>
          schema && (
            <div key={title}>
              <h3>{title}</h3>
              <pre>{typeText(schema)}</pre>
            </div>
          ),
      )}
    </details>
  );
}

export function ApiPage(): VNode {
  const url = apiUrl(['openapi.json']);
  const live = useLive<{ paths: Record<string, Record<string, Operation>> }>(url, null);
  const all = Object.entries(live.data?.paths ?? {}).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  );
  const tagOf = ({ operation }: (typeof all)[number]): string => operation.tags[0] ?? '';
  return (
    <>
      <Heading title="HTTP API">
        <a class="button" href="console/licenses.txt">
          Licenses
        </a>
        <a class="button" href={url}>
          openapi.json
        </a>
      </Heading>
      <Loaded live={live}>
        {() =>
          [...new Set(all.map(tagOf))].map((tag) => (
            <Card key={tag} title={tag}>
              {all
                .filter((each) => tagOf(each) === tag)
                .map((each) => (
                  <Endpoint key={each.method + each.path} {...each} />
                ))}
            </Card>
          ))
        }
      </Loaded>
    </>
  );
}
