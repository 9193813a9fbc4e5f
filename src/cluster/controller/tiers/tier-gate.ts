/** Applies the rules of tiering to the config changes of one command. Each is judged together with those accepted before it. */
import { applyRecords, REMOTE_STORAGE, wantsTiering } from '../../metadata/index.ts';
import type { ConfigScope, MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import { refusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';
import { invalidTiering, isCompacted } from './tier-rules.ts';
import type { TierContext } from './tier-rules.ts';

const applied = (image: MetadataImage, records: readonly MetadataRecord[]): MetadataImage =>
  applyRecords(image, records, image.end, image.term);

const names = (records: readonly MetadataRecord[], key: string): boolean =>
  records.some((each) => 'key' in each && each.key === key);

export class TierGate {
  readonly #before: MetadataImage;
  readonly #context: TierContext;
  #image: MetadataImage;
  /** Accepted, and applied only when a rule needs them. */
  #pending: MetadataRecord[] = [];

  constructor(image: MetadataImage, context: TierContext) {
    this.#before = image;
    this.#image = image;
    this.#context = context;
  }

  refuse(scope: ConfigScope, records: readonly MetadataRecord[]): Refusal | null {
    const invalid = scope.kind === 'topic' ? this.#invalidTopic(scope.topicId, records) : this.#invalidDefault(records);
    return invalid === null ? null : refusal('invalid-config', invalid);
  }

  accept(records: readonly MetadataRecord[]): void {
    this.#pending.push(...records);
  }

  #invalidTopic(topicId: string, records: readonly MetadataRecord[]): string | null {
    const before = this.#before.topicsById.get(topicId);
    if (before === undefined || (before.tier === undefined && !names(records, REMOTE_STORAGE))) return null;
    const after = this.#after(records);
    const topic = after.topicsById.get(topicId) ?? before;
    const wasCompacted = isCompacted(this.#before, before);
    return invalidTiering(after, wasCompacted ? { ...topic, wasCompacted } : topic, this.#context);
  }

  #invalidDefault(records: readonly MetadataRecord[]): string | null {
    if (!names(records, 'log.cleanup.policy')) return null;
    const after = this.#after(records);
    const topic = [...after.topicsById.values()].find((each) => wantsTiering(each) && isCompacted(after, each));
    if (topic === undefined) return null;
    return `log.cleanup.policy would compact tiered topic ${topic.name}: set cleanup.policy=delete on it first`;
  }

  #after(records: readonly MetadataRecord[]): MetadataImage {
    this.#image = applied(this.#image, this.#pending);
    this.#pending = [];
    return applied(this.#image, records);
  }
}
