/** The routes that take a schema: register it, look it up, or test its compatibility. */
import {
  contextOf,
  effectiveSettings,
  findVersion,
  GLOBAL,
  inSameGroup,
  qualified,
  schemaKey,
  schemaOf,
  verdictBasis,
  versionsOf,
  versionsToCompare,
} from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SubjectVersion } from '../../cluster/metadata/schemas/index.ts';
import { present } from '../../../raft/index.ts';
import type { VersionEntity } from '../client/index.ts';
import { authorize } from './access.ts';
import { inheritedMetadata, withContract, withLatestSchema } from './contracts.ts';
import { versionEntity } from './entities.ts';
import { failure } from './errors.ts';
import { readFlag, readOptionalNumber, readPlacement, readSchemaInput, readVersion } from './input.ts';
import { CHECK_MS_MAX, missingReference } from './parser.ts';
import type { Candidate } from './parser.ts';
import { inAnyContext, requireVersion, requireVersions, route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';

const MESSAGES_MAX = 20;

/** The config does not apply to an import, whose schemas must stay as their source has them. */
function normalizes({ query, subject, body }: RegistryCall, state: SchemaState): boolean {
  return (
    readFlag(query, 'normalize') ||
    (effectiveSettings(state, subject).normalize && readOptionalNumber(body, 'id') === null)
  );
}

/** @param withDeleted whether a reference may name a soft-deleted version. One that names no version at all is a flaw. */
function candidateOf(call: RegistryCall, state: SchemaState, withDeleted: boolean): Promise<Candidate> {
  const [input, context] = [readSchemaInput(call.body), contextOf(call.subject)];
  const references = input.references.map((reference) => {
    const subject = qualified(context, reference.subject);
    authorize(call.access, 'describe', subject);
    const version = reference.version === -1 ? versionsOf(state, subject, false).at(-1)?.version : reference.version;
    if (version === undefined || (!withDeleted && findVersion(state, { subject, version })?.deleted === true))
      throw failure('invalid-schema', `Invalid schema: ${missingReference(reference)}`);
    return { ...reference, version };
  });
  return call.parser.candidate(
    state,
    { ...input, references, ...(context !== '' && { context }) },
    normalizes(call, state),
  );
}

/** A Protobuf schema that was registered as text is also found by its descriptor, which spells it differently. */
function findSame(
  call: RegistryCall,
  state: SchemaState,
  { content, verbatimFingerprint }: Candidate,
  withDeleted: boolean,
): SubjectVersion | undefined {
  const versions = versionsOf(state, call.subject, withDeleted);
  const by = (field: 'fingerprint' | 'normalizedFingerprint', hash = content[field]): SubjectVersion | undefined =>
    versions.findLast(({ id }) => schemaOf(state, call.subject, id)[field] === hash);
  return (
    by('fingerprint') ??
    by('fingerprint', verbatimFingerprint) ??
    (content.type === 'PROTOBUF' || normalizes(call, state) ? by('normalizedFingerprint') : undefined)
  );
}

/** Serializers send the Avro schema of a generated class with the types of its references written out. */
async function findResolved(
  { parser, subject }: RegistryCall,
  state: SchemaState,
  { content }: Candidate,
  withDeleted: boolean,
): Promise<SubjectVersion | undefined> {
  if (content.type !== 'AVRO' || content.references.length > 0) return undefined;
  const versions = versionsOf(state, subject, withDeleted).filter(({ id }) => {
    const stored = schemaOf(state, subject, id);
    if (stored.type !== 'AVRO' || stored.references.length === 0 || stored.ruleSet !== content.ruleSet) return false;
    return stored.metadata === content.metadata || inheritedMetadata(stored) === content.metadata;
  });
  return parser.findResolved(state, subject, content, versions);
}

interface Match {
  readonly candidate: Candidate;
  readonly same: SubjectVersion | undefined;
}

/** Looks for the schema as it is written, and then with the rules and metadata that it inherits. */
async function match(call: RegistryCall, state: SchemaState, written: Candidate, withDeleted: boolean): Promise<Match> {
  const exact = findSame(call, state, written, withDeleted) ?? (await findResolved(call, state, written, withDeleted));
  const body = withContract(state, call.subject, call.body);
  if (body === null) return { candidate: written, same: exact };
  const candidate = await candidateOf({ ...call, body }, state, true);
  const { text, references, ruleSet, metadata } = candidate.content;
  const differsOnlyInNumber = ({ id }: SubjectVersion): boolean => {
    const stored = schemaOf(state, call.subject, id);
    if (stored.text !== text || stored.ruleSet !== ruleSet) return false;
    return JSON.stringify(stored.references) === JSON.stringify(references) && inheritedMetadata(stored) === metadata;
  };
  const same =
    exact ??
    findSame(call, state, candidate, withDeleted) ??
    versionsOf(state, call.subject, withDeleted).findLast(differsOnlyInNumber) ??
    (await findResolved(call, state, candidate, withDeleted));
  return { candidate, same };
}

/** An imported schema stays as it was stored, even if it parses by now. */
function asImported({ byId }: SchemaState, candidate: Candidate, id: number | null): Match {
  const stored = id === null ? undefined : byId.get(schemaKey(candidate.content.context, id));
  if (stored?.fingerprint !== candidate.verbatimFingerprint) return { candidate, same: undefined };
  const { id: _, ...content } = stored;
  return { candidate: { ...candidate, content }, same: undefined };
}

function refuseFlaw({ flaw }: Candidate): void {
  if (flaw !== null) throw failure('invalid-schema', `Invalid schema: ${flaw}`);
}

async function register(call: RegistryCall): Promise<VersionEntity> {
  const { store, parser, subject } = call;
  const { guid, ...placement } = readPlacement(call.body);
  if (placement.id !== null) authorize(call.access, 'alter', GLOBAL);
  const deadline = parser.ports.clock.now() + CHECK_MS_MAX;
  for (let state = await call.state(); ; state = store.local) {
    const { mode, compatibility } = effectiveSettings(state, subject);
    const isImport = placement.id !== null || mode === 'IMPORT';
    const filled = isImport ? call : { ...call, body: withLatestSchema(state, subject, call.body) };
    const written = await candidateOf(filled, state, isImport);
    const { candidate, same } =
      placement.id !== null || placement.deleted
        ? asImported(state, written, placement.id)
        : await match(filled, state, written, false);
    if (same !== undefined && (placement.version ?? same.version) === same.version)
      return versionEntity(call, state, { subject, ...same });
    if (!isImport || !(candidate.isParsed || readFlag(call.query, 'verbatim'))) refuseFlaw(candidate);
    const compared =
      isImport || mode !== 'READWRITE' ? [] : versionsToCompare(state, subject, candidate.content.metadata);
    const reasons = await parser.incompatibilities(state, subject, candidate.source, compatibility, compared);
    if (reasons.length > 0) {
      const details = reasons.slice(0, MESSAGES_MAX).join('; ');
      throw failure(
        'incompatible',
        `Schema being registered is incompatible with an earlier schema for subject "${subject}" (${compatibility}): ${details}`,
      );
    }
    const schema = { ...candidate.content, ...(guid !== null && { guid }) };
    const basis = verdictBasis(state, subject, schema.references);
    // The latest schema is copied, so the request must fail if another version comes first.
    const isCopy = filled.body !== call.body;
    const version = placement.version ?? (isCopy ? (versionsOf(state, subject, true).at(-1)?.version ?? 0) + 1 : null);
    const { refusal, versions } = await store.submit({
      kind: 'register',
      subject,
      schema,
      basis,
      ...placement,
      version,
    });
    if (refusal === null) {
      call.audit();
      const use = { subject, ...present(versions[0], 'the registered version') };
      // It may have been deleted again, so it is not read back. An imported id keeps its own GUID.
      const key = schemaKey(subject, use.id);
      const stored = store.local.byId.get(key) ?? { ...schema, id: use.id };
      return versionEntity(call, { ...state, byId: state.byId.with(key, stored) }, use);
    }
    const isOvertaken = isCopy && store.local.subjects.get(subject) !== state.subjects.get(subject);
    if ((refusal.reason !== 'stale' && !isOvertaken) || parser.ports.clock.now() > deadline)
      throw failure(refusal.reason, refusal.message);
  }
}

async function lookUp(request: RegistryCall): Promise<VersionEntity> {
  const [state, withDeleted] = [await request.state(), readFlag(request.query, 'deleted')];
  const call = inAnyContext(request, state);
  requireVersions(state, call.subject, withDeleted);
  const { candidate, same } = await match(call, state, await candidateOf(call, state, true), withDeleted);
  if (same === undefined && !candidate.isParsed) refuseFlaw(candidate);
  if (same === undefined) throw failure('schema-not-found', 'Schema not found');
  return versionEntity(call, state, { subject: call.subject, ...same });
}

/** @param version null: the versions that a registration would be compared with */
async function testCompatibility(call: RegistryCall, version: number | 'latest' | null): Promise<object> {
  const { subject, parser } = call;
  const state = await call.state();
  const candidate = await candidateOf(call, state, false);
  if (candidate.flaw !== null && (await match(call, state, candidate, false)).same === undefined) refuseFlaw(candidate);
  const chosen = (wanted: number | 'latest'): readonly SubjectVersion[] =>
    wanted === 'latest' ? versionsOf(state, subject, false).slice(-1) : [requireVersion(state, subject, wanted, false)];
  const { metadata } = readSchemaInput(withContract(state, subject, call.body) ?? call.body);
  const versions =
    version === null
      ? versionsToCompare(state, subject, metadata)
      : inSameGroup(state, subject, metadata, chosen(version));
  const reasons = await parser.incompatibilities(
    state,
    subject,
    candidate.source,
    effectiveSettings(state, subject).compatibility,
    versions,
  );
  return {
    is_compatible: reasons.length === 0,
    ...(readFlag(call.query, 'verbose') && { messages: reasons.slice(0, MESSAGES_MAX) }),
  };
}

export const REGISTRATION_ROUTES: readonly RegistryRoute[] = [
  route('POST /subjects/:subject/versions', 'write', register),
  route('POST /subjects/:subject', 'describe', lookUp),
  route('POST /compatibility/subjects/:subject/versions', 'describe', (call) => testCompatibility(call, null)),
  route('POST /compatibility/subjects/:subject/versions/:version', 'describe', (call) =>
    testCompatibility(call, readVersion(call.param('version'))),
  ),
];
