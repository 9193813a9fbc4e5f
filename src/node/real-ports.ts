/**
 * The only place that constructs real ports: a node on this machine's clock, disk, network and process.
 */
import { LevelKeyValueOpener } from '../../storage/level-key-value.ts';
import { checkingTables } from '../../storage/level-tables.ts';
import { NodeDisk } from '../../storage/node-disk.ts';
import type { Ports } from '../platform/ports/index.ts';
import {
  loadTls,
  HAS_SENDFILE,
  NodeClock,
  NodeCron,
  NodeCrypto,
  NodeHost,
  NodeLog,
  NodeNetwork,
  NodePatterns,
  nodeRandom,
  pageEviction,
  SendfileDisk,
  NodeWorker,
} from '../platform/runtime/index.ts';
import type { listenTcp, NodeLogOptions } from '../platform/runtime/index.ts';
import { settingName } from '../platform/store-settings/index.ts';

export interface RealPorts {
  readonly ports: Ports;
  /** To `load` once the node is ready. */
  readonly log: NodeLog;
  readonly network: NodeNetwork;
}

/** @param log where and how lines are written */
export function realPorts(
  log: NodeLogOptions,
  worker?: { readonly index: number; readonly bind: typeof listenTcp },
  zeroCopy = false,
): RealPorts {
  const output = NodeLog.open(log);
  const sink = worker === undefined ? output : output.child({ worker: worker.index });
  const host = new NodeHost((code, reason) => {
    sink.log('error', 'node exiting', { code, reason });
  });
  const network = new NodeNetwork((message) => sink.log('warn', message), worker?.bind);
  const clock = new NodeClock();
  return {
    ports: {
      clock,
      random: nodeRandom(),
      disk: zeroCopy && HAS_SENDFILE ? new SendfileDisk(clock, sink) : new NodeDisk(clock, pageEviction(sink)),
      keyValues: checkingTables(new LevelKeyValueOpener(new NodeDisk(), clock), new NodeDisk()),
      network,
      tlsClient: async (pems) => network.secured((await loadTls()).clientSecurity(pems)),
      worker: (bundle, timeoutMs) => new NodeWorker(bundle, timeoutMs),
      host,
      log: sink,
      patterns: new NodePatterns(),
      cron: new NodeCron(),
      crypto: new NodeCrypto(),
      objectStore: async (settings) => {
        const { openStore } = await import('../platform/runtime/stores/index.ts');
        const node = { warn: (message: string) => sink.log('warn', message) };
        return openStore(settings, { environment: process.env, named: settingName, node });
      },
    },
    log: output,
    network,
  };
}
