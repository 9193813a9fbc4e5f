/** The ports of embedded logs on this machine. They log nothing, and change no setting of the process. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { LevelKeyValueOpener } from '../../storage/level-key-value.ts';
import { NodeDisk } from '../../storage/node-disk.ts';
import type { LogSink } from '../platform/ports/index.ts';
import { absolutePath, NodeClock, NodeHost, NodeNetwork, nodeRandom } from '../platform/runtime/index.ts';
import type { LogPorts } from './contract.ts';

const SILENT: LogSink = { log: () => undefined, child: () => SILENT };

/** LevelDB's lock does not keep a process from opening one directory under two names. */
function realPath(path: string): string {
  return existsSync(path) ? realpathSync.native(path) : join(realPath(dirname(path)), basename(path));
}

let shared: LogPorts | undefined;

export function realPorts(): LogPorts {
  if (shared !== undefined) return shared;
  const clock = new NodeClock();
  shared = {
    clock,
    random: nodeRandom(),
    disk: new NodeDisk(clock),
    keyValues: new LevelKeyValueOpener(),
    network: new NodeNetwork(() => undefined),
    host: new NodeHost(() => undefined),
    log: SILENT,
    resolvePath: (path) => realPath(absolutePath(path)),
  };
  return shared;
}
