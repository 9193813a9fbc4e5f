/** RestoreMetadata and RestoreGroup: the parts of a restore that go to the controller and to group coordinators. */
import { withRetentionInForce } from '../../../config/index.ts';
import { Buffer } from 'node:buffer';
import { millis } from '../../../../raft/index.ts';
import { kafkaErrorOf, noAnswer } from '../../../cluster/controller/index.ts';
import { decodeRecord } from '../../../cluster/metadata/index.ts';
import { restoreGroup } from '../../../coordinators/groups/index.ts';
import type { GroupCoordinator } from '../../../coordinators/groups/index.ts';
import { API_TABLE, RESTORE_LIMITS } from '../../../kafka-wire/index.ts';
import type { Decoded, Encodable } from '../../../kafka-wire/index.ts';
import type { Security } from '../../../security/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { comparedSettings } from './compared-settings.ts';
import { itemError } from './security-admin.ts';
import type { ItemStatus } from './security-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

type Request = Decoded<typeof API_TABLE.restoreMetadata.schema.request>;
type Response = Encodable<typeof API_TABLE.restoreMetadata.schema.response>;

const COMMAND_TIMEOUT = millis(15_000);

export function restoreHandlers(
  admin: TopicAdminOptions,
  groups: GroupCoordinator,
  { authorizer }: Security,
): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.restoreMetadata, async (request, { caller }) => {
      const refused = refuse(request, !authorizer.enabled || authorizer.isSuperUser(caller));
      return respond(refused === null ? await submit(admin, request) : { ...refused, skipped: [] });
    }),
    apiHandler(API_TABLE.restoreGroup, async (request) => respond(await restoreGroup(groups, request))),
  ];
}

function refuse({ records, nextProducerId }: Request, mayAddAcls: boolean): ItemStatus | null {
  const { items, bytes } = RESTORE_LIMITS;
  if (records.length > items || records.reduce((sum, { record }) => sum + record.length, 0) > bytes)
    return itemError('INVALID_REQUEST', `one request restores at most ${items} records and ${bytes} bytes`);
  if (!Number.isSafeInteger(nextProducerId) || nextProducerId < 0)
    return itemError('INVALID_REQUEST', `the producer id counter is out of range: ${nextProducerId}`);
  if (mayAddAcls || !records.some(({ record }) => isAcl(record))) return null;
  return itemError(
    'CLUSTER_AUTHORIZATION_FAILED',
    "the backup's ACLs could lock you out halfway: restore it as a user in super.users",
  );
}

function isAcl(bytes: Uint8Array): boolean {
  const decoded = decodeRecord(bytes);
  return decoded.kind === 'record' && decoded.record.kind === 'acl-added';
}

async function submit(admin: TopicAdminOptions, request: Request): Promise<Response> {
  const records = request.records.map(({ record }) => Buffer.from(record).toString('base64'));
  const outcome = await admin.commands.submit({ ...request, kind: 'restore-metadata', records }, COMMAND_TIMEOUT);
  if (outcome.kind !== 'answer') {
    const { code, message } = noAnswer(outcome);
    return { errorCode: code, errorMessage: message, skipped: [] };
  }
  const { answer } = outcome;
  if (answer.kind === 'done')
    return { errorCode: 0, ...answer.value, ...(request.validateOnly && describeCluster(admin)) };
  return { errorCode: kafkaErrorOf(answer.refusal), errorMessage: answer.refusal.message, skipped: [] };
}

function describeCluster({ image, values }: TopicAdminOptions): Pick<Response, 'settings' | 'directories'> {
  const { clusterConfigs, brokers } = image();
  return {
    settings: comparedSettings(withRetentionInForce(image(), values), clusterConfigs),
    directories: [...brokers.values()].map(({ directory }) => ({ id: directory })),
  };
}
