/** The request and response codes of the remoting protocol that Flotilla uses, and the responses for errors. */
import type { QueueErrorCode, Result } from '../../../queue/service/index.ts';

export const REQUEST = {
  send: 10,
  pull: 11,
  queryMessage: 12,
  queryOffset: 14,
  updateOffset: 15,
  createTopic: 17,
  brokerStatus: 28,
  searchOffset: 29,
  maxOffset: 30,
  minOffset: 31,
  earliestStoreTime: 32,
  viewMessage: 33,
  heartbeat: 34,
  unregister: 35,
  sendBack: 36,
  endTransaction: 37,
  consumerList: 38,
  checkTransaction: 39,
  consumersChanged: 40,
  lock: 41,
  unlock: 42,
  checkFilter: 46,
  deleteKeyValue: 102,
  route: 105,
  clusterInfo: 106,
  createGroup: 200,
  listGroups: 201,
  topicStatus: 202,
  groupConnections: 203,
  topicList: 206,
  deleteGroup: 207,
  groupProgress: 208,
  deleteTopic: 215,
  deleteRoute: 216,
  resetOffsets: 222,
  groupsOfTopic: 300,
  sendCompact: 310,
  trafficStatistics: 315,
  sendBatch: 320,
  reply: 324,
  replyCompact: 325,
  pushReply: 326,
  topicConfig: 351,
  groupConfig: 352,
  litePull: 361,
} as const;

export const RESPONSE = {
  success: 0,
  systemError: 1,
  systemBusy: 2,
  notSupported: 3,
  messageIllegal: 13,
  serviceNotAvailable: 14,
  noPermission: 16,
  topicNotExist: 17,
  noNewMessage: 19,
  noMatchedMessage: 20,
  offsetMoved: 21,
  queryNotFound: 22,
  subscriptionParseFailed: 23,
  subscriptionNotExist: 24,
  groupNotExist: 26,
  invalidParameter: 29,
  consumerNotOnline: 206,
} as const;

export interface Response {
  readonly code: number;
  readonly remark?: string;
  readonly fields?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

export const SUCCESS: Response = { code: RESPONSE.success };

/** Producers retry on 1, 2, 14, 16 and 17. */
const CODE_OF_ERROR: Readonly<Record<QueueErrorCode, number>> = {
  'not-found': RESPONSE.topicNotExist,
  conflict: RESPONSE.systemError,
  invalid: RESPONSE.invalidParameter,
  'too-large': RESPONSE.messageIllegal,
  denied: RESPONSE.noPermission,
  stale: RESPONSE.systemError,
  full: RESPONSE.systemBusy,
  unsupported: RESPONSE.systemError,
  unavailable: RESPONSE.serviceNotAvailable,
};

/** What a handler returns. A successful result becomes an empty response. */
export type Outcome = Response | Result<unknown>;

export function responseOf(outcome: Outcome): Response {
  if (!('kind' in outcome)) return outcome;
  return outcome.kind === 'ok' ? SUCCESS : { code: CODE_OF_ERROR[outcome.code], remark: outcome.message };
}

export function jsonResponse(value: unknown): Response {
  return { code: RESPONSE.success, body: Buffer.from(JSON.stringify(value)) };
}

const FEATURES: readonly (readonly [name: string, codes: readonly number[]])[] = [
  ['pop consumption', [400, 401, 200_050, 200_051, 200_052, 200_053, 200_054, 200_055, 200_151]],
  ['recalling a message', [370]],
  ['the name server key-value store', [100, 101, 219]],
  ['broker configuration', [25, 26]],
  ['the progress of all groups in one request', [317]],
  ['bulk creation of groups', [225]],
  ['inspecting clients', [204, 307, 309]],
  ['managing users and ACLs', [50, 51, 52, 53, 54, 3001, 3002, 3003, 3004, 3005, 3006, 3007, 3008, 3009, 3010]],
];

export function notSupported(code: number): Response {
  const feature = FEATURES.find(([, codes]) => codes.includes(code))?.[0];
  const what = feature === undefined ? `request code ${code}` : `${feature} (request code ${code})`;
  return { code: RESPONSE.notSupported, remark: `Flotilla does not support ${what}` };
}
