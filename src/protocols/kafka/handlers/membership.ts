/** AddRaftVoter and RemoveRaftVoter (KIP-853), and UnregisterBroker. Any node forwards them to the controller. */
import { millis, nodeId } from '../../../../raft/index.ts';
import type { Millis } from '../../../../raft/index.ts';
import { noAnswer } from '../../../cluster/controller/index.ts';
import type { ChangeVoter } from '../../../cluster/controller/index.ts';
import { hasVote } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { API_TABLE, errorCode, ZERO_UUID } from '../../../kafka-wire/index.ts';
import type { ErrorName, RemoveRaftVoterRequest } from '../../../kafka-wire/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { resultCode } from './topic-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

type Options = Pick<TopicAdminOptions, 'commands' | 'untilApplied' | 'image'>;
type Result = ReturnType<typeof resultCode>;
type VoterRequest = RemoveRaftVoterRequest & { readonly timeoutMs?: number; readonly ackWhenCommitted?: boolean };

/** For requests that carry no timeout. */
const TIMEOUT = millis(10_000);

export function membershipHandlers(options: Options): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.addRaftVoter, async (request) => respond(await changeVoter(options, 'add', request))),
    apiHandler(API_TABLE.removeRaftVoter, async (request) => respond(await changeVoter(options, 'remove', request))),
    apiHandler(API_TABLE.unregisterBroker, async (request) => respond(await unregister(options, request))),
  ];
}

function failure(name: ErrorName, errorMessage: string): Result {
  return { errorCode: errorCode(name), errorMessage };
}

function unanswered(outcome: Parameters<typeof noAnswer>[0]): Result {
  const { code, message } = noAnswer(outcome);
  return { errorCode: code, errorMessage: message };
}

function invalidChange({ clusterId }: MetadataImage, request: VoterRequest): Result | null {
  if (request.clusterId !== null && request.clusterId !== clusterId)
    return failure('INCONSISTENT_CLUSTER_ID', `the request is for another cluster; this one is ${clusterId}`);
  if (request.voterId < 0) return failure('INVALID_REQUEST', `voter id ${request.voterId} is negative`);
  return null;
}

/** The listeners of AddRaftVoter are ignored: a node's address comes from its registration. */
async function changeVoter(options: Options, change: ChangeVoter['change'], request: VoterRequest): Promise<Result> {
  const invalid = invalidChange(options.image(), request);
  if (invalid !== null) return invalid;
  const node = nodeId(request.voterId);
  const directory = request.voterDirectoryId === ZERO_UUID ? null : request.voterDirectoryId;
  const timeout = millis(Math.max(0, request.timeoutMs ?? TIMEOUT));
  const result = await assign(options, { kind: 'change-voter', change, node, directory }, timeout);
  if (result.errorCode !== 0 || request.ackWhenCommitted === false) return result;
  const isCommitted = (image: MetadataImage): boolean =>
    change === 'add'
      ? hasVote(image, image.voters, node)
      : !image.assignedVoters.includes(node) && image.voters.every((voter) => voter.node !== node);
  if (await options.untilApplied(isCommitted, timeout)) return result;
  return failure('REQUEST_TIMED_OUT', 'the change was accepted and is still pending; see `flotilla cluster status`');
}

/** Retries once, because the previous voter change may just have moved the controller. */
async function assign({ commands }: Options, command: ChangeVoter, timeout: Millis): Promise<Result> {
  const first = await commands.submit(command, timeout);
  const outcome = first.kind === 'unknown' ? await commands.submit(command, timeout) : first;
  return outcome.kind === 'answer' ? resultCode(outcome.answer) : unanswered(outcome);
}

async function unregister(
  { commands, untilApplied }: Options,
  { brokerId, includeReason }: { readonly brokerId: number; readonly includeReason: boolean },
): Promise<Result & { readonly reason?: string }> {
  if (brokerId < 0) return failure('BROKER_ID_NOT_REGISTERED', `broker id ${brokerId} is negative`);
  const node = nodeId(brokerId);
  const outcome = await commands.submit({ kind: 'unregister-broker', node }, TIMEOUT);
  if (outcome.kind !== 'answer') return unanswered(outcome);
  if (outcome.answer.kind === 'done') await untilApplied(({ brokers }) => !brokers.has(node), TIMEOUT);
  else if (includeReason) return { ...resultCode(outcome.answer), reason: outcome.answer.refusal.reason };
  return resultCode(outcome.answer);
}
