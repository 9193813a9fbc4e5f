/** Users and their permissions. A password's hash is never returned, and tags grant nothing. */
import { findPermission, hasUser, listPermissions, userNames } from '../../../../cluster/metadata/index.ts';
import type { VhostPermission } from '../../../../cluster/metadata/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import { ANONYMOUS } from '../../../../security/index.ts';
import { requiresLogin } from '../../../../server/index.ts';
import {
  algorithmName,
  changeAccount,
  isSamePermission,
  NO_TOPIC_PERMISSIONS,
  readUser,
  TAGS_EFFECT,
  userChange,
} from '../../api/account-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound, unsupported } from '../errors.ts';
import { isObject, textField } from '../fields.ts';
import { item, list, NO_CONTENT, pagedList, stored } from '../replies.ts';
import { route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';
import { limitsOfUser } from './limits.ts';

const [DESCRIBE, ALTER] = [onCluster('describe'), onCluster('alter')];

const GUEST = 'guest';
const EVERYTHING = { configure: '.*', write: '.*', read: '.*' };

/** Without required logins, guest/guest is the anonymous principal. It is listed like a user, but is not stored. */
function isGuest({ node }: ManagementCall, name: string): boolean {
  return name === GUEST && !requiresLogin(node);
}

function isAllowedEverything(call: ManagementCall, name: string): boolean {
  const { authorizer } = call.node.security;
  return isGuest(call, name) && (!authorizer.enabled || authorizer.isSuperUser({ principal: ANONYMOUS, host: '*' }));
}

/** A change of a stored user guest would not affect the login guest/guest. */
function changeable(call: ManagementCall, name: string): string {
  if (!isGuest(call, name)) return name;
  throw badRequest(
    `guest is ${ANONYMOUS} here: limit it with ACLs, or remove it by requiring a login on a Kafka listener`,
  );
}

function exists(call: ManagementCall, name: string): boolean {
  return isGuest(call, name) || hasUser(call.node.image().security, name);
}

function namesOf(call: ManagementCall): readonly string[] {
  const names = userNames(call.node.image().security);
  return isGuest(call, GUEST) ? [...new Set([...names, GUEST])].sort() : names;
}

function userRow(call: ManagementCall, name: string): object {
  const account = call.node.image().security.accounts.get(name);
  const tags = isAllowedEverything(call, name) ? ['administrator'] : (account?.tags ?? []);
  const algorithm = algorithmName(account?.passwordHash?.algorithm ?? 'sha256');
  return { name, password_hash: '', hashing_algorithm: algorithm, tags, limits: limitsOfUser(call, name) };
}

export function userRows(call: ManagementCall): readonly object[] {
  return namesOf(call).map((name) => userRow(call, name));
}

/** `flotilla acl` can name a user or a virtual host that does not exist. Such ACLs are left out. */
export function permissionRows(call: ManagementCall): readonly VhostPermission[] {
  const { security, routing } = call.node.image();
  const ofGuest = isAllowedEverything(call, GUEST) ? [...routing.vhosts.keys()].sort() : [];
  return [
    ...ofGuest.map((vhost) => ({ user: GUEST, vhost, ...EVERYTHING })),
    ...listPermissions(security).filter(({ user, vhost }) => hasUser(security, user) && routing.vhosts.has(vhost)),
  ];
}

function permissionOf(call: ManagementCall, user: string, vhost: string): VhostPermission | undefined {
  return isAllowedEverything(call, user)
    ? { user, vhost, ...EVERYTHING }
    : findPermission(call.node.image().security, user, vhost);
}

/** The path's `:user`. Throws 404 if there is no such user. */
function userOf(call: ManagementCall): string {
  if (exists(call, call.param('user'))) return call.param('user');
  throw notFound();
}

/** GET hides the hash, so a user that is put back names an algorithm and has no secret. RabbitMQ would have got the same hash again. */
function isReadBack({ body }: ManagementCall): boolean {
  return Boolean(body['hashing_algorithm']) && !body['password'] && !body['password_hash'];
}

async function setUser(call: ManagementCall): Promise<HttpAnswer> {
  const { body, node } = call;
  if (body['tags'] === undefined && body['administrator'] === undefined) throw badRequest('tags_not_present');
  const limits = new Map<string, unknown>(Object.entries(limitsOfUser(call, call.param('user'))));
  for (const field of ['limits', 'permissions'])
    if (isObject(body[field]) && Object.entries(body[field]).some(([name, value]) => limits.get(name) !== value))
      throw unsupported(`${field} in the body of a user; set them through their own route`);
  const user = readUser(changeable(call, call.param('user')), body);
  if (typeof user === 'string') throw badRequest(user);
  const passwordHash = node.image().security.accounts.get(user.name)?.passwordHash ?? null;
  const kept = {
    kind: 'put-user',
    user: user.name,
    tags: user.tags,
    passwordHash,
    credentials: null,
    ifMissing: false,
  } as const;
  const existed = await changeAccount(call, isReadBack(call) ? kept : await userChange(call, user, false));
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
  if (users === undefined) throw badRequest('[{key_missing,users}]');
  if (!Array.isArray(users) || !users.every((user) => typeof user === 'string'))
    throw badRequest('users must be a list of names');
  for (const user of users.map((name) => changeable(call, name)))
    await changeAccount(call, { kind: 'delete-user', user });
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
  if (!exists(call, user) || !call.node.image().routing.vhosts.has(vhost)) throw badRequest('vhost_or_user_not_found');
  // Set-up scripts give guest everything in each new virtual host.
  if (isAllowedEverything(call, user) && isSamePermission(patterns, EVERYTHING)) return NO_CONTENT;
  return stored(await changeAccount(call, { kind: 'set-permission', user: changeable(call, user), vhost, patterns }));
}

function deleted(existed: boolean): HttpAnswer {
  if (existed) return NO_CONTENT;
  throw notFound();
}

export const USER_ROUTES: readonly ManagementRoute[] = [
  route('GET /users', DESCRIBE, (call) => pagedList(call, userRows(call))),
  route('GET /users/without-permissions', DESCRIBE, (call) => {
    const permitted = new Set(permissionRows(call).map(({ user }) => user));
    const names = namesOf(call).filter((name) => !permitted.has(name));
    return list(
      call,
      names.map((name) => userRow(call, name)),
    );
  }),
  route('POST /users/bulk-delete', ALTER, deleteUsers),
  route('GET /users/:user', DESCRIBE, (call) => item(call, userRow(call, userOf(call)))),
  route('PUT /users/:user', ALTER, setUser),
  route('DELETE /users/:user', ALTER, async (call) =>
    deleted(await changeAccount(call, { kind: 'delete-user', user: changeable(call, call.param('user')) })),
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
    item(call, permissionOf(call, userOf(call), vhostOf(call))),
  ),
  route('PUT /permissions/:vhost/:user', ALTER, setPermission),
  route('DELETE /permissions/:vhost/:user', ALTER, async (call) => {
    const [user, vhost] = [changeable(call, call.param('user')), call.param('vhost')];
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
