/** Checks the options of `connectLog`, and supplies the defaults. */
import type { Endpoint } from '../../platform/ports/index.ts';
import type { Settings } from '../contract.ts';
import {
  checkLogName,
  checkNames,
  describeValue,
  invalid,
  numberOption,
  parseEndpoint,
  tlsPolicyOf,
} from '../options.ts';
import type { ConnectOptions } from './api.ts';

const SERVERS_MAX = 32;

export interface ClientSettings extends Pick<
  Settings,
  'name' | 'timeoutMs' | 'maxPendingCalls' | 'maxPendingBytes' | 'tls'
> {
  readonly servers: readonly Endpoint[];
}

function parseServer(text: unknown): Endpoint {
  const endpoint = parseEndpoint(text);
  if (endpoint === null) throw invalid(`server ${describeValue(text)} is not <host>:<port>, such as 10.0.0.1:7001`);
  return endpoint;
}

export function checkConnectOptions(options: ConnectOptions): ClientSettings {
  checkNames('connectLog', options, [
    'servers',
    'name',
    'timeoutMs',
    'maxPendingCalls',
    'maxPendingBytes',
    'tls',
    'signal',
  ]);
  const { servers, name, tls } = options;
  if (!Array.isArray(servers) || servers.length === 0 || servers.length > SERVERS_MAX)
    throw invalid(
      `servers must be an array of 1 to ${SERVERS_MAX} strings such as 10.0.0.1:7001, not ${describeValue(servers)}`,
    );
  return {
    servers: Array.from(new Set(servers), parseServer),
    name: checkLogName(name),
    timeoutMs: numberOption(options, 'timeoutMs'),
    maxPendingCalls: numberOption(options, 'maxPendingCalls'),
    maxPendingBytes: numberOption(options, 'maxPendingBytes'),
    tls: tls === undefined ? null : tlsPolicyOf(tls, 'client'),
  };
}
