/** The owner of an importing topic: the only writer until its import is finished (docs/internals/import.md). */

export const IMPORT_KINDS = ['mirror', 'restore'] as const;

export interface ImportOwner {
  readonly kind: (typeof IMPORT_KINDS)[number];
  /** The mirror's name, or the restore's id. */
  readonly name: string;
}

export function isSameOwner(left: ImportOwner | undefined, right: ImportOwner | undefined): boolean {
  return left?.kind === right?.kind && left?.name === right?.name;
}

/** The error message for a write to an importing topic. */
export function readOnlyReason(topic: string, { kind, name }: ImportOwner): string {
  return kind === 'mirror'
    ? `topic ${topic} is read-only until mirror ${name} is promoted`
    : `topic ${topic} is read-only until restore ${name} has finished`;
}

/** Decodes the protobuf field, to be spread into a topic or its record. */
export function readImportOwner(
  message: { readonly kind?: string | null; readonly name?: string | null } | null | undefined,
): { readonly importing?: ImportOwner } {
  if (!message) return {};
  const kind = IMPORT_KINDS.find((each) => each === message.kind);
  if (kind === undefined) throw new Error(`unknown kind of import ${message.kind}`);
  return { importing: { kind, name: message.name ?? '' } };
}
