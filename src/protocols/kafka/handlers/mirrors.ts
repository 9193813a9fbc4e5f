/** MirrorSet, MirrorControl and MirrorDescribe: each request is one call to the node's mirror engine. */
import { MIRROR_ACTIONS } from '../../../client/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { MirrorService } from '../../../mirror/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';

export function mirrorHandlers(mirrors: MirrorService): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.mirrorSet, async (request) => respond(await (await mirrors.requests()).set(request))),
    apiHandler(API_TABLE.mirrorControl, async (request) => {
      const action = MIRROR_ACTIONS.find((each) => each === request.action);
      if (action !== undefined) return respond(await (await mirrors.requests()).control(request.name, action));
      return respond({
        errorCode: errorCode('INVALID_REQUEST'),
        errorMessage: `the action must be one of ${MIRROR_ACTIONS.join(', ')}`,
      });
    }),
    apiHandler(API_TABLE.mirrorDescribe, async ({ name }) => {
      const { value, ...status } =
        name === null ? { errorCode: 0, value: await mirrors.list() } : await (await mirrors.requests()).status(name);
      return respond({ ...status, json: value === undefined ? null : Buffer.from(JSON.stringify(value)) });
    }),
  ];
}
