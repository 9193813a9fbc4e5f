/** The routes of `partition recover`: one assesses a loss, and the other accepts it. */
import type { LossOptions } from '../../partition/index.ts';
import type { AdminActions } from './admin-view.ts';
import { failure, json, onCluster } from './route.ts';
import type { Route } from './route.ts';

const NODE_LIST = /^(\d{1,10}(,\d{1,10}){0,999})?$/;

export function lossRoutes(actions: AdminActions): readonly Route[] {
  const route = (name: string, fixed: LossOptions): Route => ({
    method: 'POST',
    path: `/v1/partitions/:topic/:index/${name}`,
    // As for an unclean election.
    requires: onCluster('alter'),
    confirm: name,
    respond: async (call) => {
      const options = optionsOf(call.query);
      if (typeof options === 'string') return failure(400, options);
      const outcome = await actions.acceptLoss(call.param('topic'), Number(call.param('index')), {
        ...options,
        ...fixed,
      });
      if (outcome.kind === 'accepted') return json(outcome.accepted);
      return json({ error: outcome.error, reason: outcome.reason }, outcome.status);
    },
  });
  return [route('accept-loss', {}), route('assess-loss', { isDryRun: true })];
}

function optionsOf(query: URLSearchParams): LossOptions | string {
  const [verify, unasked] = [query.get('verify') ?? 'true', query.get('unasked')];
  if (verify !== 'true' && verify !== 'false') return 'verify must be true or false';
  if (unasked !== null && !NODE_LIST.test(unasked)) return 'unasked must be up to 1000 node ids, separated by commas';
  const unlinked = query.get('unlinked');
  if (unlinked !== null && unlinked !== 'take' && unlinked !== 'skip') return 'unlinked must be take or skip';
  return {
    ...(unlinked !== null && { unlinked }),
    ...(verify === 'false' && { skipsVerify: true }),
    ...(unasked !== null && { unasked: unasked === '' ? [] : unasked.split(',').map(Number) }),
  };
}
