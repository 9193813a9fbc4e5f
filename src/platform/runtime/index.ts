/** The real ports' face: for `src/node/real-ports.ts`, the command line and their tests, nobody else. */
export { watchDescriptors } from './descriptor-watch.ts';
export { isFree } from './free-ports.ts';
export { freePorts, reservePorts } from './port-reservation.ts';
export { keepHeapRoom, heapGrowingPercent, processHeap } from './heap-growth.ts';
export { loadLibc } from './libc.ts';
export type { Libc } from './libc.ts';
export { NodeClock } from './node-clock.ts';
export { startNodeHeartbeatThread } from './node-heartbeat-thread.ts';
export { NodeHost } from './node-host.ts';
export { NodeHttp } from './node-http.ts';
export { NodeLog } from './node-log.ts';
export type { NodeLogOptions } from './node-log.ts';
export { listenTcp, NodeNetwork } from './node-network.ts';
export { usableCores } from './cpu-limit.ts';
export { NodeCron } from './node-cron.ts';
export { startNodeThread } from './node-thread.ts';
export { onUncaughtError } from './uncaught-errors.ts';
export { NodeWorker } from './node-worker.ts';
export { NodePatterns } from './node-patterns.ts';
export { nodeRandom } from './node-random.ts';
export { nodeOpenTelemetry } from './open-telemetry-api.ts';
export { openFileLimit } from './open-file-limit.ts';
export { absolutePath, expandHome, realPath } from './user-path.ts';
export {
  acceptStopRequests,
  endChild,
  isAlive,
  processExists,
  requestStop,
  startedProcess,
  startVariables,
} from './process-control.ts';
export type { StartedProcess } from './process-control.ts';
export { renameOver } from './rename-over.ts';
export { readYamlFile } from './yaml-file.ts';
export { readPropertiesFile } from './properties-file.ts';
export { describeTlsError } from './socket-security.ts';
export type { SocketSecurity } from './socket-security.ts';
export { readTextFile } from './text-file.ts';
export type { NodeTls } from './node-tls.ts';
export type { CertificateRequest, KeyedCertificate } from './issue.ts';

import type * as IssueModule from './issue.ts';
import type * as Http2Module from './node-http2.ts';
import type * as TlsModule from './node-tls.ts';

/** node:tls and node:crypto take time to load, which a process without TLS does not spend. */
export const loadTls = (): Promise<typeof TlsModule> => import('./node-tls.ts');
export const loadHttp2 = (): Promise<typeof Http2Module> => import('./node-http2.ts');
export const loadIssuer = (): Promise<typeof IssueModule> => import('./issue.ts');
export { NodeCrypto } from './node-crypto.ts';
export { readPassword } from './password-file.ts';
export { readPackageFile } from './package-file.ts';
export { HAS_SENDFILE, SendfileDisk } from './sendfile-disk.ts';
export { pageEviction } from './page-eviction.ts';
