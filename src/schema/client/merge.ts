/**
 * Fits a registry into one that has registered versions of its own since they were equal, as after a failover.
 * Records name ids, so those stay. Version numbers give way, and what the target has keeps its state and its config.
 */
import { contextOf, qualified } from '../../cluster/metadata/schemas/index.ts';
import { versionName } from './dump.ts';
import type { RegistryDump } from './dump.ts';
import type { VersionEntity } from './messages.ts';

const useOf = ({ subject, id }: VersionEntity): string => `${id} ${subject}`;

export function mergedInto(
  target: RegistryDump,
  source: RegistryDump,
  onWarning?: (text: string) => void,
): RegistryDump {
  const byNumber = new Map(target.versions.map((each) => [versionName(each), each]));
  const byUse = new Map(target.versions.map((each) => [useOf(each), each]));
  const ascending = [...target.versions, ...source.versions].sort((a, b) => a.version - b.version);
  const highest = new Map(ascending.map(({ subject, version }) => [subject, version]));
  const place = (entity: VersionEntity): VersionEntity => {
    const holder = byNumber.get(versionName(entity));
    const same = holder?.id === entity.id ? holder : byUse.get(useOf(entity));
    if (same !== undefined && (holder !== undefined || same.deleted !== true || entity.deleted === true))
      return { ...entity, version: same.version, deleted: same.deleted === true };
    if (holder === undefined) return entity;
    const version = (highest.get(entity.subject) ?? 0) + 1;
    highest.set(entity.subject, version);
    onWarning?.(`${versionName(entity)} is taken, so schema ${entity.id} becomes the soft-deleted version ${version}`);
    return { ...entity, version, deleted: true };
  };
  const placed = new Map(source.versions.map((entity) => [versionName(entity), place(entity)]));
  const versions = [...placed.values()].map((entity) => ({
    ...entity,
    references: (entity.references ?? []).map((reference) => {
      const subject = qualified(contextOf(entity.subject), reference.subject);
      return { ...reference, version: (placed.get(versionName({ ...reference, subject })) ?? reference).version };
    }),
  }));
  const held = [...target.versions, ...target.configs, ...(target.modes ?? [])];
  const known = new Set(held.flatMap(({ subject }) => [subject, contextOf(subject ?? '')]));
  const isNew = ({ subject }: { readonly subject: string | null }): boolean => subject !== null && !known.has(subject);
  return { ...source, versions, configs: source.configs.filter(isNew), modes: source.modes?.filter(isNew) ?? [] };
}
