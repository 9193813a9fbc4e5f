/** Acts on the comparison of this node's settings with the cluster's: it logs the warnings, and keeps an insecure new node closed. */
import { whyInsecure } from '../cluster/metadata/index.ts';
import type { MetadataImage, ReportedSettings } from '../cluster/metadata/index.ts';
import { isRegistered } from '../cluster/serving/index.ts';
import { reportedSettings, settingWarnings } from '../config/index.ts';
import type { ClientServer } from '../server/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

interface WatchedNode {
  readonly options: ClusterNodeOptions;
  readonly clients: Pick<ClientServer, 'setRefusal'>;
}

export class SettingsWatch {
  readonly #node: WatchedNode;
  #own: ReportedSettings | null = null;
  #seen: Pick<MetadataImage, 'brokers' | 'clusterConfigs'> | null = null;
  #logged: ReadonlySet<string> = new Set();

  constructor(node: WatchedNode) {
    this.#node = node;
  }

  onImage(image: MetadataImage): void {
    const { brokers, clusterConfigs } = image;
    if (brokers === this.#seen?.brokers && clusterConfigs === this.#seen.clusterConfigs) return;
    this.#seen = { brokers, clusterConfigs };
    const { config, ports, store, incarnation } = this.#node.options;
    const self = { node: config.node, directory: store.identity.directory };
    // The metadata can arrive before the controller's refusal, which ends the process.
    this.#node.clients.setRefusal(whyInsecure(image, self, (this.#own ??= reportedSettings(config))));
    if (!isRegistered(image, config.node, incarnation)) return;
    const warnings = settingWarnings(image);
    for (const { message, fix } of warnings)
      if (!this.#logged.has(message)) ports.log.log('warn', 'settings differ between nodes', { detail: message, fix });
    this.#logged = new Set(warnings.map(({ message }) => message));
  }
}
