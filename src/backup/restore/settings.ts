/** Compares the settings that were in force at the backup with the target's. Retention is kept; the other differences are reported. */
import {
  integerOf,
  queueMode,
  setTopicConfig,
  TOPIC_CONFIGS,
  topicConfigDefinition,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';

export interface TargetSetting {
  readonly key: string;
  readonly value: string;
  /** It is a cluster config, which a restore does not replace. */
  readonly dynamic: boolean;
}

/** Node settings supply their defaults. */
const LIMITS = ['retention.ms', 'retention.bytes'];
const COMPACTION = ['cleanup.policy', 'delete.retention.ms', 'min.compaction.lag.ms', 'max.compaction.lag.ms'];
const TOPIC_DEFAULTS = new Set(TOPIC_CONFIGS.map(({ clusterKey }) => clusterKey));

const shown = (value: string | null): string => value || 'unset';
const extent = (limit: string): number => (integerOf(limit) < 0 ? Infinity : integerOf(limit));

export class SettingsComparison {
  readonly #image: MetadataImage;
  readonly #source: ReadonlyMap<string, string>;
  readonly #target: ReadonlyMap<string, TargetSetting>;
  readonly #full: boolean;

  /** Either list is empty if its node was too old to report it. `full`: the backup's cluster configs are restored. */
  constructor(
    image: MetadataImage,
    source: Readonly<Record<string, string>>,
    target: readonly TargetSetting[],
    full: boolean,
  ) {
    this.#image = image;
    this.#source = new Map(Object.entries(source));
    this.#target = new Map(target.map((each) => [each.key, each]));
    this.#full = full;
  }

  get #isComplete(): boolean {
    return this.#source.size > 0;
  }

  /** The value of a node setting in the target after the restore. */
  setting(key: string): string | undefined {
    const own = this.#target.get(key);
    return (this.#full && own?.dynamic !== true ? this.#image.clusterConfigs.get(key) : undefined) ?? own?.value;
  }

  /** The value that a restored topic with these configs has. */
  after(configs: ReadonlyMap<string, string>, key: string): string | null {
    const definition = topicConfigDefinition(key);
    return configs.get(key) ?? this.setting(definition?.clusterKey ?? '') ?? definition?.default ?? null;
  }

  /** The topic configs that keep its retention as it was. */
  pins(topic: Topic): readonly (readonly [string, string])[] {
    const mode = queueMode(topic);
    return (mode === 'queue' ? [] : mode === null ? [...LIMITS, ...COMPACTION] : LIMITS).flatMap((key) => {
      const before = topic.configs.has(key) || this.#isUnknown(topic, key) ? null : this.#before(topic, key);
      const isSame = before === this.after(topic.configs, key) && (this.#target.size > 0 || !LIMITS.includes(key));
      return before === null || isSame ? [] : [[key, before] as const];
    });
  }

  *topicWarnings(topic: Topic, configs: ReadonlyMap<string, string>): Generator<string> {
    for (const [key, value] of this.pins(topic))
      if (configs.get(key) === value)
        yield `${key}=${value} becomes a topic config, because the default here is ${shown(this.after(topic.configs, key))}`;
    for (const { key, clusterKey } of TOPIC_CONFIGS) {
      if (
        clusterKey === null ||
        configs.has(key) ||
        (queueMode(topic) === 'queue' && [...LIMITS, ...COMPACTION].includes(key))
      )
        continue;
      const [before, after] = [this.#before(topic, key), this.after(configs, key)];
      if (this.#isUnknown(topic, key) && after !== '-1')
        yield `${key} is ${after} here, and the backup does not record what it was; keep all records with --config ${key}=-1`;
      else if (this.#isComplete && before !== after) yield `${key} is ${shown(after)} instead of ${shown(before)}`;
    }
  }

  *nodeWarnings(): Generator<string> {
    if (!this.#isComplete) yield 'node settings are not compared, because the backup is of an older release';
    for (const [key, value] of this.#source) {
      const [before, after] = [this.#image.clusterConfigs.get(key) ?? value, this.setting(key)];
      if (after !== undefined && after !== before && !TOPIC_DEFAULTS.has(key))
        yield `the node setting ${key} is ${shown(after)} instead of ${shown(before)}`;
    }
  }

  #isUnknown(topic: Topic, key: string): boolean {
    return this.#source.size === 0 && LIMITS.includes(key) && setTopicConfig(this.#image, topic, key) === null;
  }

  /** Where the configs of single nodes disagree on a limit, the one that keeps most. */
  #before(topic: Topic, key: string): string | null {
    const definition = topicConfigDefinition(key);
    const fallback = this.#source.get(definition?.clusterKey ?? '') ?? definition?.default ?? null;
    const values = [...this.#image.brokers.keys()].flatMap(
      (node) => setTopicConfig(this.#image, topic, key, node) ?? fallback ?? [],
    );
    if (LIMITS.includes(key)) values.sort((a, b) => Number(extent(b) > extent(a)) - Number(extent(b) < extent(a)));
    return values[0] ?? null;
  }
}
