/** Users and their permissions. A password's hash is never returned, and tags grant nothing. */
import { findPermission, hasUser, listPermissions, userNames } from '../../../../cluster/metadata/index.ts';
import type { VhostPermission } from '../../../../cluster/metadata/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import {
  algorithmName,
  changeAccount,
  NO_TOPIC_PERMISSIONS,
  putUser,
  readUser,
  TAGS_EFFECT,
} from '../../api/account-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound, unsupported } from '../errors.ts';
import { isObject, textField } from '../fields.ts';
import { item, list, NO_CONTENT, pagedList, stored } from '../replies.ts';
import { route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';

const [DESCRIBE, ALTER] = [onCluster('describe'), onCluster('alter')];

function userRow({ node }: ManagementCall, name: string): object {
  const account = node.image().security.accounts.get(name);
  const algorithm = algorithmName(account?.passwordHash?.algorithm ?? 'sha256');
  return { name, password_hash: '', hashing_algorithm: algorithm, tags: account?.tags ?? [], limits: {} };
}

export function userRows(call: ManagementCall): readonly object[] {
  return userNames(call.node.image().security).map((name) => userRow(call, name));
}

/** Deleting a user through Kafka's API leaves its ACLs, which then show again with a new user of that name. */
export function permissionRows({ node }: ManagementCall): readonly VhostPermission[] {
  const { security, routing } = node.image();
  return listPermissions(security).filter(({ user, vhost }) => hasUser(security, user) && routing.vhosts.has(vhost));
}

/** The path's `:user`. Throws 404 if there is no such user. */
function userOf(call: ManagementCall): string {
  if (hasUser(call.node.image().security, call.param('user'))) return call.param('user');
  throw notFound();
}

async function setUser(call: ManagementCall): Promise<HttpAnswer> {
  const { body, node } = call;
  if (body['tags'] === undefined && body['administrator'] === undefined) throw badRequest('tags_not_present');
  for (const field of ['limits', 'permissions'])
    if (isObject(body[field]) && Object.keys(body[field]).length > 0)
      throw unsupported(`${field} in the body of a user; set them through their own route`);
  const user = readUser(call, call.param('user'), body);
  if (typeof user === 'string') throw badRequest(user);
  const existed = await putUser(call, user, false);
  if (user.tags.length > 0)
    node.ignoredOptions.report({
      protocol: 'http',
      option: 'tags',
      resource: `user '${user.name}'`,
      effect: TAGS_EFFECT,
    });
  return stored(existed);
}

async function deleteUsers(call: ManagementCall): Promise<HttpAnswer> {
  const { users } = call.body;
  if (!Array.isArray(users) || !users.every((user) => typeof user === 'string'))
    throw badRequest('users must be a list of names');
  for (const user of users) await changeAccount(call, { kind: 'delete-user', user });
  return NO_CONTENT;
}

async function setPermission(call: ManagementCall): Promise<HttpAnswer> {
  const { body } = call;
  const patterns = {
    configure: textField(body, 'configure'),
    write: textField(body, 'write'),
    read: textField(body, 'read'),
  };
  const [user, vhost] = [call.param('user'), call.param('vhost')];
  return stored(await changeAccount(call, { kind: 'set-permission', user, vhost, patterns }));
}

function deleted(existed: boolean): HttpAnswer {
  if (existed) return NO_CONTENT;
  throw notFound();
}

export const USER_ROUTES: readonly ManagementRoute[] = [
  route('GET /users', DESCRIBE, (call) => pagedList(call, userRows(call))),
  route('GET /users/without-permissions', DESCRIBE, (call) => {
    const permitted = new Set(permissionRows(call).map(({ user }) => user));
    const names = userNames(call.node.image().security).filter((name) => !permitted.has(name));
    return list(
      call,
      names.map((name) => userRow(call, name)),
    );
  }),
  route('POST /users/bulk-delete', ALTER, deleteUsers),
  route('GET /users/:user', DESCRIBE, (call) => item(call, userRow(call, userOf(call)))),
  route('PUT /users/:user', ALTER, setUser),
  route('DELETE /users/:user', ALTER, async (call) =>
    deleted(await changeAccount(call, { kind: 'delete-user', user: call.param('user') })),
  ),

  route('GET /permissions', DESCRIBE, (call) => list(call, permissionRows(call))),
  route('GET /users/:user/permissions', DESCRIBE, (call) => {
    const name = userOf(call);
    return list(
      call,
      permissionRows(call).filter(({ user }) => user === name),
    );
  }),
  route('GET /vhosts/:vhost/permissions', DESCRIBE, (call) => {
    const name = vhostOf(call);
    return list(
      call,
      permissionRows(call).filter(({ vhost }) => vhost === name),
    );
  }),
  route('GET /permissions/:vhost/:user', DESCRIBE, (call) =>
    item(call, findPermission(call.node.image().security, userOf(call), vhostOf(call))),
  ),
  route('PUT /permissions/:vhost/:user', ALTER, setPermission),
  route('DELETE /permissions/:vhost/:user', ALTER, async (call) => {
    const [user, vhost] = [call.param('user'), call.param('vhost')];
    return deleted(await changeAccount(call, { kind: 'set-permission', user, vhost, patterns: null }));
  }),

  // None can be set, so none is found.
  route('GET /topic-permissions', DESCRIBE, (call) => list(call, [])),
  route('GET /users/:user/topic-permissions', DESCRIBE, (call) => {
    userOf(call);
    return list(call, []);
  }),
  route('GET /vhosts/:vhost/topic-permissions', DESCRIBE, (call) => {
    vhostOf(call);
    return list(call, []);
  }),
  route('GET /topic-permissions/:vhost/:user', DESCRIBE, (call) => item(call, null)),
  route('PUT /topic-permissions/:vhost/:user', ALTER, () => {
    throw unsupported(`topic permissions: ${NO_TOPIC_PERMISSIONS}`);
  }),
  route('DELETE /topic-permissions/:vhost/:user', ALTER, () => deleted(false)),
  route('DELETE /topic-permissions/:vhost/:user/:exchange', ALTER, () => deleted(false)),
];
