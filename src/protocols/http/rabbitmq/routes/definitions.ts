/** Exports and imports definitions in RabbitMQ's form, of the cluster or of one virtual host. An import includes users and parameters. */
import { vhostMetadata } from '../../../../cluster/metadata/routing/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import { RABBITMQ_VERSION } from '../../../../version.ts';
import { ApiError } from '../../api/api-error.ts';
import { importDefinitions } from '../../api/endpoints/definitions.ts';
import { demand } from '../../api/endpoints/import-step.ts';
import type { ImportResult } from '../../api/endpoints/import-step.ts';
import { metadataJson } from '../../api/endpoints/parameter-definitions.ts';
import { exportRouting } from '../../api/endpoints/routing-definitions.ts';
import { checked } from '../../api/request-input.ts';
import { Definitions } from '../../api/schemas/index.ts';
import { onCluster } from '../../route.ts';
import { badRequest } from '../errors.ts';
import { isObject } from '../fields.ts';
import { item, NO_CONTENT } from '../replies.ts';
import { perVhost, route, vhostOf } from '../route.ts';
import type { JsonObject, ManagementCall, ManagementRoute } from '../route.ts';
import { globalParameters } from './parameters.ts';
import { permissionRows, userRows } from './users.ts';

const VERSIONS = { rabbit_version: RABBITMQ_VERSION, rabbitmq_version: RABBITMQ_VERSION, product_name: 'Flotilla' };
const VHOST_SECTIONS: readonly string[] = ['parameters', 'policies', 'queues', 'exchanges', 'bindings'];
const CLUSTER_SECTIONS: readonly string[] = [
  'users',
  'vhosts',
  'permissions',
  'topic_permissions',
  'global_parameters',
];
const FAILURES_NAMED = 20;

function exportDefinitions(call: ManagementCall, vhost: string | undefined): HttpAnswer {
  const { routing } = call.node.image();
  for (const queue of routing.queues.values())
    if (queue.home === null && (vhost ?? queue.vhost) === queue.vhost) demand(call, 'describe', 'topic', queue.topic);
  const sections: Readonly<Record<string, readonly JsonObject[] | undefined>> = exportRouting(call);
  const rowsOf = (section: string): readonly JsonObject[] => sections[section] ?? [];
  if (vhost === undefined)
    return item(call, {
      ...VERSIONS,
      rabbitmq_definition_format: 'cluster',
      ...Object.fromEntries([...CLUSTER_SECTIONS, ...VHOST_SECTIONS].map((section) => [section, rowsOf(section)])),
      users: userRows(call),
      vhosts: [...routing.vhosts.keys()]
        .sort()
        .map((name) => ({ name, metadata: metadataJson(vhostMetadata(routing, name)) })),
      global_parameters: globalParameters(call.node.image()),
      permissions: permissionRows(call),
    });
  return item(call, {
    ...VERSIONS,
    rabbitmq_definition_format: 'single_virtual_host',
    original_vhost_name: vhost,
    ...Object.fromEntries(
      VHOST_SECTIONS.map((section) => [
        section,
        rowsOf(section)
          .filter((row) => row['vhost'] === vhost)
          .map(withoutVhost),
      ]),
    ),
  });
}

function withoutVhost({ vhost: _vhost, ...fields }: JsonObject): JsonObject {
  return fields;
}

/** Go's clients send null for an empty section. With a virtual host in the path, RabbitMQ puts every item there and reads no users. */
function fileOf({ body, node }: ManagementCall, vhost: string | undefined): JsonObject {
  const unknown = Object.keys(body).filter((key) => !Object.hasOwn(Definitions.properties, key));
  const effect = 'as in RabbitMQ, an unknown section is not read';
  for (const option of unknown.slice(0, FAILURES_NAMED))
    node.ignoredOptions.report({ protocol: 'http', option, resource: 'definitions', effect });
  const given = Object.entries(body).filter(
    ([key, value]) => value !== null && Object.hasOwn(Definitions.properties, key),
  );
  if (vhost === undefined) return Object.fromEntries(given);
  const moved = (row: unknown): unknown => (isObject(row) ? { ...row, vhost } : row);
  return Object.fromEntries(
    given
      .filter(([section]) => !CLUSTER_SECTIONS.includes(section))
      .map(([section, rows]) => [
        section,
        VHOST_SECTIONS.includes(section) && Array.isArray(rows) ? rows.map(moved) : rows,
      ]),
  );
}

/** RabbitMQ's error has only a reason, so that names the items. */
function nameFailures(error: unknown): never {
  if (!(error instanceof ApiError) || !('results' in error.details)) throw error;
  const failures = (error.details.results as readonly ImportResult[]).filter((result) => result.error !== null);
  const named = failures.slice(0, FAILURES_NAMED).map(({ kind, name, error: reason }) => `${kind} ${name}: ${reason}`);
  throw badRequest([error.message, ...named].join('\n'));
}

async function importFile(call: ManagementCall, vhost: string | undefined): Promise<HttpAnswer> {
  const body = checked(Definitions, fileOf(call, vhost), 'the body');
  const { results } = await importDefinitions({
    ...call,
    body,
    query: { dryRun: false, users: true, parameters: true },
  }).catch(nameFailures);
  // The response has no room for them.
  for (const { kind, name, changes } of results.filter(({ action }) => action === 'skip'))
    call.node.ignoredOptions.report({
      protocol: 'http',
      option: `${kind} in definitions`,
      resource: `${kind} '${name}'`,
      effect: changes.join('; '),
    });
  return NO_CONTENT;
}

export const DEFINITION_ROUTES: readonly ManagementRoute[] = [
  ...perVhost('/definitions', onCluster('describe'), exportDefinitions),
  route('POST /definitions', onCluster('describe'), (call) => importFile(call, undefined)),
  route('POST /definitions/:vhost', onCluster('describe'), (call) => importFile(call, vhostOf(call))),
];
