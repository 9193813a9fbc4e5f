/** Connects the cluster feature level to one node: which levels its peers support, and what happens when the level rises. */
import type { NodeId } from '../../raft/index.ts';
import { settingBlockers } from '../cluster/controller/index.ts';
import type { MemberVersion, NodeVersions } from '../cluster/controller/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { FLOOR_LEVEL, READABLE_LEVELS, THIS_SOFTWARE } from '../platform/feature-level/index.ts';
import type { Software } from '../platform/feature-level/index.ts';
import type { PeerTransport } from '../replication/peer/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

export class FeatureLevels implements NodeVersions {
  readonly #options: ClusterNodeOptions;
  readonly #transport: PeerTransport;
  readonly #voters: () => readonly NodeId[];
  #level = READABLE_LEVELS.minLevel;

  /** @param voters the current voters of the metadata group */
  constructor(options: ClusterNodeOptions, transport: PeerTransport, voters: () => readonly NodeId[]) {
    this.#options = options;
    this.#transport = transport;
    this.#voters = voters;
  }

  /** A voter that this node has not seen since a restart during the bootstrap counts as one of the last release. */
  foundingLevel(): number {
    const supported = this.#voters().map((node) => this.softwareOf(node)?.maxLevel ?? FLOOR_LEVEL);
    return Math.min(this.#options.config.initialFeatureLevel ?? THIS_SOFTWARE.maxLevel, ...supported);
  }

  members(image: MetadataImage): readonly MemberVersion[] {
    const nodes = [...new Set([...this.#voters(), ...image.brokers.keys()])].sort((left, right) => left - right);
    return nodes.map((node) => {
      if (!this.#isConnected(node)) return { node, software: null };
      const { config } = this.#options;
      const missingSettings = (node === config.node ? config : this.#transport.status(node)?.identity)?.missingSettings;
      return { node, software: this.softwareOf(node), missingSettings };
    });
  }

  /** The missing settings for which the controller would refuse to raise the level, each with its fix. */
  upgradeBlockers(image: MetadataImage): readonly string[] {
    return image.featureLevel < THIS_SOFTWARE.maxLevel ? settingBlockers(image, this.members(image)) : [];
  }

  /** What the last handshake with `node` advertised; null if there has been none since this node started. */
  softwareOf(node: NodeId): Software | null {
    if (node === this.#options.config.node) return THIS_SOFTWARE;
    return this.#transport.status(node)?.identity?.software ?? null;
  }

  /** Called with each committed image, before any other part of the node sees it. */
  onImage({ featureLevel }: MetadataImage): void {
    if (featureLevel <= this.#level) return;
    this.#level = featureLevel;
    this.#options.ports.log.log('info', 'feature level applied', { featureLevel });
    this.#transport.requireFeatureLevel(featureLevel);
    void this.#options.store.setFeatureLevel(featureLevel);
  }

  #isConnected(node: NodeId): boolean {
    return node === this.#options.config.node || this.#transport.status(node)?.connected === true;
  }
}
