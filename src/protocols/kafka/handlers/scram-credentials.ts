/** DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554). The changes for one user succeed or fail together. */
import type { UserChange } from '../../../cluster/controller/index.ts';
import { SCRAM_MECHANISMS } from '../../../cluster/metadata/index.ts';
import type { ScramCredential, ScramMechanism, SecurityImage } from '../../../cluster/metadata/index.ts';
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type { AlterUserScramCredentialsRequest } from '../../../kafka-wire/index.ts';
import { HASH_BYTES } from '../../../platform/ports/index.ts';
import type { CryptoPort } from '../../../platform/ports/index.ts';
import { credentialOf, SCRAM_HASH } from '../../../security/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { itemError, submitItems } from './security-admin.ts';
import type { ItemStatus } from './security-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

const CHANGES_MAX = 2000;

export function scramCredentialHandlers(admin: TopicAdminOptions, crypto: CryptoPort): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.describeUserScramCredentials, (request) => {
      const { users, accounts } = admin.image().security;
      const repeated = new Map<string, boolean>();
      for (const { name } of request.users ?? []) repeated.set(name, repeated.has(name));
      const results = [...(repeated.size > 0 ? repeated.keys() : new Set([...users.keys(), ...accounts.keys()]))].map(
        (user) => {
          const credentials = users.get(user) ?? (accounts.has(user) ? [] : undefined);
          if (repeated.get(user) === true)
            return {
              user,
              ...itemError('DUPLICATE_RESOURCE', 'the request lists this user twice'),
              credentialInfos: [],
            };
          if (credentials === undefined)
            return { user, ...itemError('RESOURCE_NOT_FOUND', 'the user does not exist'), credentialInfos: [] };
          const credentialInfos = credentials.map(({ mechanism, iterations }) => ({
            mechanism: SCRAM_MECHANISMS.indexOf(mechanism) + 1,
            iterations,
          }));
          return { user, errorCode: 0, errorMessage: null, credentialInfos };
        },
      );
      return respond({ errorCode: 0, errorMessage: null, results });
    }),
    apiHandler(API_TABLE.alterUserScramCredentials, async (request) => {
      const changes = changesByUser(request, crypto);
      const names = [...changes.keys()];
      const results = await submitItems<UserChange>(
        admin,
        [...changes.values()],
        (users) => ({ kind: 'alter-users', users, bootstrap: false }),
        isApplied,
      );
      return respond({ results: results.map((status, at) => ({ ...status, user: names[at] ?? '' })) });
    }),
  ];
}

function changesByUser(
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
  crypto: CryptoPort,
): ReadonlyMap<string, UserChange | ItemStatus> {
  const changes = new Map<string, { name: string; set: ScramCredential[]; remove: ScramMechanism[] } | ItemStatus>();
  const items = [...deletions.map((item) => ({ ...item, saltedPassword: null })), ...upsertions];
  for (const item of items) {
    const { name } = item;
    const change = changes.get(name) ?? { name, set: [], remove: [] };
    const mechanism = SCRAM_MECHANISMS[item.mechanism - 1];
    if ('errorCode' in change) continue;
    changes.set(name, change);
    if (items.length > CHANGES_MAX)
      changes.set(name, itemError('INVALID_REQUEST', `one request may change at most ${CHANGES_MAX} credentials`));
    else if (mechanism === undefined)
      changes.set(name, itemError('UNSUPPORTED_SASL_MECHANISM', `unknown SCRAM mechanism ${item.mechanism}`));
    else if (item.saltedPassword === null) change.remove.push(mechanism);
    else if (item.saltedPassword.length !== HASH_BYTES[SCRAM_HASH[mechanism]])
      changes.set(
        name,
        itemError('UNACCEPTABLE_CREDENTIAL', `the salted password has the wrong length for ${mechanism}`),
      );
    else change.set.push(credentialOf(crypto, { ...item, mechanism }));
  }
  return changes;
}

function isApplied({ users, accounts }: SecurityImage, { name, set, remove }: UserChange): boolean {
  const stored = users.get(name) ?? [];
  return (
    (stored.length > 0 || !accounts.has(name)) &&
    set.every(({ storedKey }) => stored.some((each) => each.storedKey === storedKey)) &&
    stored.every(({ mechanism }) => !remove.includes(mechanism))
  );
}
