/** Translates between RabbitMQ's definitions and the metadata and limits of virtual hosts, operator policies and global parameters. */
import { NO_VHOST_METADATA, vhostMetadata } from '../../../../cluster/metadata/routing/index.ts';
import type {
  Arguments,
  Parameter,
  Policy,
  RoutingChange,
  RoutingTable,
  VhostMetadata,
} from '../../../../cluster/metadata/routing/index.ts';
import { argumentsOf } from '../routing-calls.ts';
import { inVhost } from './unsupported-definitions.ts';

type Item = Readonly<Record<string, unknown>>;
type Sections = Partial<Record<'vhosts' | 'parameters' | 'global_parameters', readonly Item[]>>;

export interface ParameterItem {
  readonly name: string;
  /** Or why it is skipped. */
  readonly change: Extract<RoutingChange, { kind: 'set-parameter' | 'set-policy' }> | string;
}

export const CLUSTER_ID_PARAMETER = 'internal_cluster_id';

const NOT_ASKED = 'it is imported only with --parameters (parameters=true)';

const tableOf = (value: unknown): Arguments => argumentsOf('parameters', typeof value === 'object' ? value : null);
const setting = (parameter: Parameter): ParameterItem['change'] => ({ kind: 'set-parameter', parameter });

export function metadataJson({ description, tags, defaultQueueType }: VhostMetadata): object {
  return { description, tags, default_queue_type: defaultQueueType };
}

/** The change that gives a virtual host RabbitMQ's `fields`, and keeps its other metadata. Null if it has them. */
export function metadataParameter(table: RoutingTable, vhost: string, fields: Item): Parameter | null {
  const current = vhostMetadata(table, vhost);
  const { description, tags } = fields;
  const type = fields['default_queue_type'] ?? fields['defaultqueuetype'];
  const value = {
    description: typeof description === 'string' ? description : current.description,
    tags: (typeof tags === 'string' ? tags.split(',') : Array.isArray(tags) ? tags : current.tags).flatMap(
      (tag) => String(tag).trim() || [],
    ),
    defaultQueueType: type == null || type === '' || type === 'undefined' ? current.defaultQueueType : (type as string),
  };
  return JSON.stringify(value) === JSON.stringify(current)
    ? null
    : { component: 'vhost-metadata', owner: vhost, name: '', value };
}

/** The fields of a virtual host's item beside its name. */
export function exportedMetadata(table: RoutingTable, vhost: string): { readonly metadata?: object } {
  const metadata = vhostMetadata(table, vhost);
  return JSON.stringify(metadata) === JSON.stringify(NO_VHOST_METADATA) ? {} : { metadata: metadataJson(metadata) };
}

export function exportParameters(table: RoutingTable): Record<'parameters' | 'global_parameters', Item[]> {
  const all = [...table.parameters.keys()].sort().flatMap((key) => table.parameters.get(key) ?? []);
  const limits = new Map<string, Arguments>();
  for (const { component, owner, name, value } of all)
    if (component === 'vhost-limit') limits.set(owner, { ...limits.get(owner), [name]: value });
  const policies = [...table.vhosts].flatMap(([vhost, { operator }]) =>
    [...operator.byName.values()].map(({ name, applyTo, ...policy }) => ({
      vhost,
      component: 'operator_policy',
      name,
      value: { ...policy, 'apply-to': applyTo },
    })),
  );
  return {
    parameters: [
      ...[...limits].map(([vhost, value]) => ({ vhost, component: 'vhost-limits', name: 'limits', value })),
      ...policies,
    ],
    global_parameters: all.flatMap(({ component, name, value }) => (component === 'global' ? [{ name, value }] : [])),
  };
}

function runtimeParameter({ component, name, value, ...item }: Item, defaultVhost: string): ParameterItem[] {
  const vhost = typeof item['vhost'] === 'string' ? item['vhost'] : defaultVhost;
  const shown = (...parts: unknown[]): string =>
    inVhost(parts.filter((part) => typeof part === 'string').join(' '), vhost);
  if (component === 'vhost-limits')
    return Object.entries(tableOf(value)).map(([limit, max]) => ({
      name: shown(component, limit),
      change: setting({ component: 'vhost-limit', owner: vhost, name: limit, value: max }),
    }));
  if (component !== 'operator_policy')
    return [
      {
        name: shown(component, name),
        change: 'shovels, federation and the parameters of other plugins are not supported',
      },
    ];
  const { pattern, definition, priority = 0, 'apply-to': applyTo = 'all' } = tableOf(value);
  // The rules refuse a value of another type by name.
  const policy = { name, pattern, applyTo, priority, definition: tableOf(definition) } as Policy;
  return [{ name: shown(component, name), change: { kind: 'set-policy', vhost, policy, operator: true } }];
}

export function parameterItems(table: RoutingTable, file: Sections, defaultVhost: string): ParameterItem[] {
  const { vhosts = [], parameters = [], global_parameters: globals = [] } = file;
  return [
    ...vhosts.flatMap((item) => {
      const parameter = metadataParameter(table, String(item['name']), { ...item, ...tableOf(item['metadata']) });
      return parameter === null ? [] : [{ name: inVhost('metadata', parameter.owner), change: setting(parameter) }];
    }),
    ...parameters.flatMap((item) => runtimeParameter(item, defaultVhost)),
    ...globals.map(({ name, value = null }) => ({
      name: typeof name === 'string' ? name : '',
      change:
        name === CLUSTER_ID_PARAMETER
          ? 'each cluster keeps its own id'
          : setting({
              component: 'global',
              owner: '',
              name: name as string,
              value: tableOf({ value })['value'] ?? null,
            }),
    })),
  ];
}

/** It reads no value, so a faulty one cannot fail the import. */
export function skippedParameters(table: RoutingTable, file: Sections, defaultVhost: string): ParameterItem[] {
  const { vhosts = [], parameters = [], global_parameters: globals = [] } = file;
  const withoutValue = (item: Item): Item => ({
    ...item,
    value: item['component'] === 'vhost-limits' ? { limits: 0 } : null,
  });
  const named = { vhosts, parameters: parameters.map(withoutValue), global_parameters: globals.map(withoutValue) };
  return parameterItems(table, named, defaultVhost).map(({ name, change }) => ({
    name,
    change: typeof change === 'string' ? change : NOT_ASKED,
  }));
}
