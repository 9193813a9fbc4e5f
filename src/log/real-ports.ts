/** The ports of embedded logs on this machine. They log nothing, and change no setting of the process. */
import { NodeDisk } from '../../storage/node-disk.ts';
import type { LogSink, TlsPolicy } from '../platform/ports/index.ts';
import {
  absolutePath,
  loadTls,
  NodeClock,
  NodeHost,
  NodeNetwork,
  nodeRandom,
  pageEviction,
  realPath,
  startNodeHeartbeatThread,
} from '../platform/runtime/index.ts';
import type { LogPorts, SecuredNetwork } from './contract.ts';
import { LogError } from './errors.ts';
import type { ClientPorts } from './remote/index.ts';

const SILENT: LogSink = { log: () => undefined, child: () => SILENT };

async function secure(network: NodeNetwork, policy: TlsPolicy, log: LogSink): Promise<SecuredNetwork> {
  const { NodeTls, TlsFileError } = await loadTls();
  const tls = new NodeTls(network, log);
  try {
    await tls.load(policy);
  } catch (error) {
    tls.close();
    throw error instanceof TlsFileError
      ? new LogError('invalid-argument', `tls: ${error.message}`, { cause: error })
      : error;
  }
  return {
    network: tls.network(policy),
    startHeartbeatThread: (onError) => startNodeHeartbeatThread(onError, () => tls.forThread(policy)),
    close: () => tls.close(),
  };
}

export function realClientPorts(): ClientPorts {
  const network = new NodeNetwork(() => undefined);
  return {
    clock: new NodeClock(),
    network,
    secure: (policy, log) => secure(network, policy, log),
    log: SILENT,
    warn: (message) => process.emitWarning(message, 'FlotillaWarning'),
    keepAlive() {
      const timer = setInterval(() => undefined, 1 << 30);
      return () => clearInterval(timer);
    },
  };
}

/** Loaded with the first directory, so that a client needs no native module. */
const KEY_VALUES: LogPorts['keyValues'] = {
  async openKeyValue(...args) {
    const { LevelKeyValueOpener } = await import('../../storage/level-key-value.ts');
    const { checkingTables } = await import('../../storage/level-tables.ts');
    const disk = new NodeDisk();
    return await checkingTables(new LevelKeyValueOpener(disk, realPorts().clock), disk).openKeyValue(...args);
  },
};

// oxlint-disable-next-line flotilla/no-module-state -- two logs share a directory only if they have the same disk port
let shared: LogPorts | undefined;

export function realPorts(): LogPorts {
  if (shared !== undefined) return shared;
  const common = realClientPorts();
  shared = {
    ...common,
    random: nodeRandom(),
    disk: new NodeDisk(common.clock, pageEviction(SILENT)),
    keyValues: KEY_VALUES,
    startHeartbeatThread: startNodeHeartbeatThread,
    host: new NodeHost(() => undefined),
    // LevelDB's lock does not keep a process from opening one directory under two names.
    resolvePath: (path) => realPath(absolutePath(path)),
  };
  return shared;
}
