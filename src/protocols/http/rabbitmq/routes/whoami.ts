/** Tells a client who it is. Its tags only describe what its ACLs allow. */
import { ANONYMOUS, CLUSTER_RESOURCE, userName } from '../../../../security/index.ts';
import { item } from '../replies.ts';
import { route } from '../route.ts';

export const WHOAMI = route('GET /whoami', 'filtered', (call) => {
  const { caller, allows } = call;
  const tag = allows('alter', 'cluster', CLUSTER_RESOURCE)
    ? 'administrator'
    : allows('describe', 'cluster', CLUSTER_RESOURCE)
      ? 'monitoring'
      : 'management';
  return item(call, {
    name: caller.principal === ANONYMOUS ? 'guest' : userName(caller.principal),
    tags: [tag],
    is_internal_user: true,
  });
});
