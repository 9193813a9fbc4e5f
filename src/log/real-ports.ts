/** The ports of embedded logs on this machine. They log nothing, and change no setting of the process. */
import { LevelKeyValueOpener } from '../../storage/level-key-value.ts';
import { NodeDisk } from '../../storage/node-disk.ts';
import type { LogSink, TlsPolicy } from '../platform/ports/index.ts';
import {
  absolutePath,
  loadTls,
  NodeClock,
  NodeHost,
  NodeNetwork,
  nodeRandom,
  realPath,
} from '../platform/runtime/index.ts';
import type { LogPorts, SecuredNetwork } from './contract.ts';
import { LogError } from './errors.ts';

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
  return { network: tls.network(policy), close: () => tls.close() };
}

// oxlint-disable-next-line flotilla/no-module-state -- two logs share a directory only if they have the same disk port
let shared: LogPorts | undefined;

export function realPorts(): LogPorts {
  if (shared !== undefined) return shared;
  const clock = new NodeClock();
  const network = new NodeNetwork(() => undefined);
  shared = {
    clock,
    random: nodeRandom(),
    disk: new NodeDisk(clock),
    keyValues: new LevelKeyValueOpener(),
    network,
    secure: (policy, log) => secure(network, policy, log),
    host: new NodeHost(() => undefined),
    log: SILENT,
    // LevelDB's lock does not keep a process from opening one directory under two names.
    resolvePath: (path) => realPath(absolutePath(path)),
  };
  return shared;
}
