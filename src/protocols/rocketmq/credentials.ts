/** The access keys of `rocketmq.credentials.file`, for the remoting and the gRPC listener. */
import { AccessKeys } from '../../security/index.ts';
import type { NodeServices } from '../index.ts';
import { rocketSettings } from './settings.ts';

/**
 * Null if no file is configured: signatures are then ignored, and `ClientLogin.authenticate(null)` decides. Otherwise call
 * `start` and `stop` with the listener's, and refuse unsigned requests unless the client has a certificate.
 */
export function accessKeysOf(node: NodeServices): AccessKeys | null {
  const { credentialsFile } = rocketSettings(node);
  return credentialsFile === null ? null : new AccessKeys(credentialsFile, node.options.ports);
}
