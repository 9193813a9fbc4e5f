/** Public API of the server layer, which every client protocol builds on. */
export { checkCredentials, ClientLogin, requiresLogin } from './login.ts';
export type { Credentials, LoginOutcome, LoginRefusal } from './login.ts';
export { Admission, costsOf } from './quota.ts';
export type { Traffic } from './quota.ts';
