/** Creates, shows and deletes consumer groups: `mqadmin updateSubGroup`, `getConsumerConfig` and `deleteSubGroup`. */
import { OK, ok, queueError } from '../../../../queue/service/index.ts';
import type { Result } from '../../../../queue/service/index.ts';
import type { Broker } from '../broker.ts';
import type { Handler } from '../client.ts';
import { jsonResponse, RESPONSE } from '../codes.ts';
import { applyGroupSettings, ownConfigKeys, settingsOf } from '../group-settings.ts';
import { textOf } from '../json.ts';
import { ADMIN_TIMEOUT_MS } from './admin-support.ts';

/** Their settings stay below the 16 MiB of a client's frame. */
const LISTED_MAX = 10_000;

/** Also those that have only been configured. */
export async function allGroups({ admin, node }: Broker, timeoutMs: number): Promise<Result<readonly string[]>> {
  const active = await admin.list(null, timeoutMs);
  if (active.kind === 'error') return active;
  const configured = [...node.image().groupConfigs].filter(
    ([group, configs]) => ownConfigKeys(group, configs).length > 0,
  );
  return ok([...new Set([...active.value, ...configured.map(([group]) => group)])]);
}

export const createGroup: Handler = async ({ node }, client, request) => {
  const settings = request.json();
  const group = textOf(settings['groupName']);
  const refusal = request.fault ?? client.topics.deniedGroup(group);
  if (refusal !== null) return refusal;
  if (settings['consumeEnable'] === false)
    return { code: RESPONSE.notSupported, remark: 'Flotilla does not support consumeEnable=false: use ACLs' };
  return await applyGroupSettings(node, client, group, settings);
};

/** Clients accept all groups in place of the page that they asked for. */
export const listGroups: Handler = async (broker, client) => {
  const groups = await allGroups(broker, ADMIN_TIMEOUT_MS);
  if (groups.kind === 'error') return groups;
  const visible = groups.value.filter((group) => client.topics.allowsGroup('describe-configs', group));
  if (visible.length > LISTED_MAX)
    return queueError('invalid', `there are more than ${LISTED_MAX} groups: use flotilla config show group`);
  const { groupConfigs } = broker.node.image();
  const table = visible.map((group) => [group, settingsOf(group, groupConfigs.get(group))] as const);
  return jsonResponse({ subscriptionGroupTable: Object.fromEntries(table), forbiddenTable: {} });
};

/** Any group can be used without being created, so an unknown one has the defaults. */
export const groupConfig: Handler = ({ node }, client, request) => {
  const group = request.text('group');
  const refusal = request.fault ?? client.topics.deniedGroup(group, 'describe-configs');
  return refusal ?? jsonResponse(settingsOf(group, node.image().groupConfigs.get(group)));
};

export const deleteGroup: Handler = async ({ admin, node }, client, request) => {
  const group = request.text('groupName');
  const keys = ownConfigKeys(group, node.image().groupConfigs.get(group));
  const refusal =
    request.fault ??
    client.topics.deniedGroup(group, 'delete') ??
    (keys.length > 0 ? client.topics.deniedGroup(group, 'alter-configs') : null);
  if (refusal !== null) return refusal;
  // `mqadmin` 4 uses the second name.
  if (request.text('cleanOffset', request.text('removeOffset', '')) === 'true') {
    const deleted = await admin.deletePositions(group);
    if (deleted.kind === 'error') return deleted;
    client.topics.audit(`delete the offsets and subscriptions of group ${group}`);
  }
  const changes = keys.map((key) => ({ key, value: null }));
  return changes.length === 0 ? OK : client.topics.configureGroup(group, changes);
};
