/** BackupBegin, BackupRead, BackupRenew and BackupEnd: each request is one call to the node's backups. */
import { withRetentionInForce } from '../../../config/index.ts';
import { kafkaErrorOf } from '../../../cluster/controller/index.ts';
import { emptyImage, encodeImage } from '../../../cluster/metadata/index.ts';
import type { NodeValues } from '../../../cluster/metadata/index.ts';
import { API_TABLE, BACKUP_READ_BYTES_MAX, errorCode } from '../../../kafka-wire/index.ts';
import type { Encodable, ErrorName } from '../../../kafka-wire/index.ts';
import type { BackupFailure, CutReadResult, NodeBackups } from '../../../partition/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler, HandlerResult } from '../server/index.ts';
import { comparedSettings } from './compared-settings.ts';

interface Status {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

const OK: Status = { errorCode: 0, errorMessage: null };

const failed = (name: ErrorName, errorMessage: string): Status => ({ errorCode: errorCode(name), errorMessage });

function statusOf(failure: BackupFailure | null): Status {
  if (failure === null) return OK;
  if (failure.kind === 'unavailable') return failed('LEADER_NOT_AVAILABLE', failure.reason);
  return { errorCode: kafkaErrorOf(failure.refusal), errorMessage: failure.refusal.message };
}

function readResponse(result: CutReadResult): HandlerResult<Encodable<typeof API_TABLE.backupRead.schema.response>> {
  switch (result.kind) {
    case 'read': {
      const { run, next } = result;
      return { kind: 'response', body: { ...OK, next, records: run.buffers }, onWritten: () => run.release() };
    }
    case 'elsewhere':
      return respond({
        ...failed('NOT_LEADER_OR_FOLLOWER', result.reason ?? 'this node lacks the records'),
        leader: result.leader ?? -1,
      });
    case 'deleted':
      return respond(failed('RESOURCE_NOT_FOUND', 'the topic was deleted during the backup'));
    case 'lost':
      return respond(failed('OFFSET_OUT_OF_RANGE', result.reason));
  }
}

export function backupHandlers(backups: NodeBackups, values: NodeValues): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.backupBegin, async ({ backupId, holdMs, skipUnavailable }) => {
      const result = await backups.begin(backupId, holdMs, skipUnavailable);
      if (result.kind !== 'cut') return respond({ ...statusOf(result), cut: null });
      const { time, image, topics, skipped } = result;
      const settings = comparedSettings(withRetentionInForce(image, values));
      // Mirrors hold the credentials of other clusters, and are not restored. Nor are the ranges of tiers, which can be many.
      const metadata = encodeImage({ ...image, mirrors: new Map(), tiers: emptyImage().tiers });
      return respond({
        ...OK,
        cut: { clusterId: image.clusterId ?? '', time, metadataEnd: image.end, metadata, topics, skipped, settings },
      });
    }),
    apiHandler(API_TABLE.backupRead, async (request, { inTurn }) => {
      const { from, end } = request;
      if (from < 0 || from >= end || request.bytesMax < 0)
        return respond(
          failed('INVALID_REQUEST', `cannot read ${request.bytesMax} bytes from offset ${from} to ${end}`),
        );
      const bytesMax = Math.min(request.bytesMax, BACKUP_READ_BYTES_MAX);
      const waited = await backups.untilDownloaded(request);
      if (waited !== null) return readResponse(waited);
      const read = (): Promise<CutReadResult> => backups.read({ ...request, bytesMax });
      const result = await (inTurn?.(bytesMax, read) ?? read());
      return result.kind === 'error' ? { kind: 'close', reason: 'the connection has closed' } : readResponse(result);
    }),
    apiHandler(API_TABLE.backupRenew, async ({ backupId, needed }) =>
      respond(statusOf(await backups.renew(backupId, needed))),
    ),
    apiHandler(API_TABLE.backupEnd, async ({ backupId, completed }) =>
      respond(statusOf(await backups.end(backupId, completed > 0 ? completed : null))),
    ),
  ];
}
