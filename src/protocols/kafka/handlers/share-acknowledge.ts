/** ShareAcknowledge: accepts, releases, rejects or renews records, and responds once that is committed. */
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type { ShareAcknowledgeResponse, ShareFetchResponse } from '../../../kafka-wire/index.ts';
import type { ShareError } from '../../../queue/share/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import type { BrokerView } from './broker-view.ts';
import { acknowledgeAll, admitShareRequest, byTopic, errorFields, lockTimeout } from './share-request.ts';
import { CLOSE_EPOCH, OPEN_EPOCH } from './share-session.ts';
import type { ShareSessions } from './share-session.ts';

const CANNOT_OPEN: ShareError = { error: 'INVALID_SHARE_SESSION_EPOCH', message: 'Only ShareFetch opens a session.' };

export function shareAcknowledgeHandler(broker: BrokerView, sessions: ShareSessions): ApiHandler {
  return apiHandler(API_TABLE.shareAcknowledge, async (request, context) => {
    const admitted = admitShareRequest(request, context);
    if ('error' in admitted) return respond(refused(admitted));
    const session = request.shareSessionEpoch === OPEN_EPOCH ? CANNOT_OPEN : sessions.begin(admitted, context);
    if ('error' in session) return respond(refused(session));
    const call = { broker, context, session };
    const committed = acknowledgeAll(call, request);
    if (request.shareSessionEpoch === CLOSE_EPOCH) sessions.close(admitted);
    const results = await committed;
    const acquisitionLockTimeoutMs = lockTimeout(call, results);
    session.prune();
    const partitions = results.map(({ error, ...id }) => ({ ...id, fields: errorFields(error) }));
    return respond({ errorCode: 0, acquisitionLockTimeoutMs, ...byTopic(call, partitions) });
  });
}

export function refused(error: ShareError): ShareAcknowledgeResponse & ShareFetchResponse {
  return { ...errorFields(error), acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}
