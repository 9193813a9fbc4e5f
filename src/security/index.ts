/** Public API of the security module: principals, authentication, authorization and the audit log. */
export { CLUSTER_RESOURCE } from '../cluster/metadata/index.ts';
export type { Operation, ResourceType } from '../cluster/metadata/index.ts';
export { AccessKeys, parseAccessKeys } from './access-keys.ts';
export { Authorizer, describeVerdict, parseSuperUsers } from './authorizer.ts';
export { parseMappingRules } from './principal-mapping.ts';
export { ANONYMOUS, callerOf, canonicalHost, hostOf, isAddress, permanentLogin, userName } from './principal.ts';
export type { AuthFailure, AuthResult, Caller, Login, Principal } from './principal.ts';
export { credentialOf, saltPassword, SCRAM_HASH } from './scram-keys.ts';
export { SASL_MECHANISMS, Security } from './security.ts';
export type { SaslMechanism, SecuritySettings } from './security.ts';
export { saslExchange } from './sasl-exchange.ts';
export type { SaslExchange } from './sasl-exchange.ts';
export { RequestAccess } from './request-access.ts';
export { acquireAll, QuotaAccount } from './quotas/quota-account.ts';
export type { Claim, Cost } from './quotas/quota-account.ts';
export type { QuotaSubject } from './quotas/precedence.ts';
export { Quotas } from './quotas/quotas.ts';
export { deniedForwarding, permittedSubscriptionConfigs } from './forwarding-access.ts';
