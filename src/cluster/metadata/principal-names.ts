/** Finds the names in ACLs, quotas and new users that would match nobody, or that only some protocols can log in with. */
import { hasUser } from './security-image.ts';
import type { SecurityImage } from './security-image.ts';

const USER = 'User:';

/** Why an ACL for this principal would match nobody, or null. */
export function unmatchedPrincipal(security: SecurityImage, principal: string): string | null {
  const name = principal.slice(USER.length);
  const problem =
    !principal.startsWith(USER) || name === ''
      ? 'expected User:<name>, in this case, or User:*'
      : unmatchedName(security, name);
  return problem === null ? null : `principal "${principal}" would match nobody: ${problem}`;
}

/** Why a quota for this user would match nobody, or null. */
export function unmatchedUser(security: SecurityImage, name: string): string | null {
  const problem = unmatchedName(security, name);
  return problem === null ? null : `user "${name}" would match nobody: ${problem}`;
}

/** Users of certificates and tokens are not stored, so an unknown name is refused only if it looks like a slip. */
function unmatchedName(security: SecurityImage, name: string): string | null {
  if (hasUser(security, name)) return null;
  if (name !== name.trim()) return 'remove the spaces around the name, or create that user first';
  return name.startsWith(USER) ? `remove ${USER} from the start of the name, or create that user first` : null;
}

/** Null if a user of this name can log in everywhere. */
export function userNameWarning(name: string): string | null {
  const shown = JSON.stringify(name);
  if (name.includes(':'))
    return `${shown} cannot sign in to the console or the HTTP APIs, where a colon ends the name; SASL logins work`;
  if (/\p{Cc}/u.test(name)) return `${shown} has a control character, which the console and some protocols cannot send`;
  return name === name.trim() ? null : `${shown} begins or ends with a space, which every login and ACL must include`;
}
