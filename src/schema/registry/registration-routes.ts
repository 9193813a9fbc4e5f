/** The routes that take a schema: register it, look it up, or test its compatibility. */
import {
  effectiveSettings,
  GLOBAL,
  schemaOf,
  verdictBasis,
  versionsOf,
  versionsToCompare,
} from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SubjectVersion } from '../../cluster/metadata/schemas/index.ts';
import { present } from '../../../raft/index.ts';
import type { VersionEntity } from '../client/index.ts';
import { authorize } from './access.ts';
import { versionEntity } from './entities.ts';
import { failure } from './errors.ts';
import { readFlag, readOptionalNumber, readPlacement, readSchemaInput, readVersion } from './input.ts';
import { CHECK_MS_MAX } from './parser.ts';
import type { Candidate } from './parser.ts';
import { requireVersion, requireVersions, route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';

const MESSAGES_MAX = 20;

/** The config does not apply to an import, whose schemas must stay as their source has them. */
function normalizes({ query, subject, body }: RegistryCall, state: SchemaState): boolean {
  return (
    readFlag(query, 'normalize') ||
    (effectiveSettings(state, subject).normalize && readOptionalNumber(body, 'id') === null)
  );
}

/** @param withDeleted whether a reference may name a soft-deleted version */
function candidateOf(call: RegistryCall, state: SchemaState, withDeleted: boolean): Promise<Candidate> {
  const input = readSchemaInput(call.body);
  const references = input.references.map(({ name, subject, version }) => {
    authorize(call.access, 'describe', subject);
    const versions = versionsOf(state, subject, withDeleted && version !== -1);
    const found = version === -1 ? versions.at(-1) : versions.find((each) => each.version === version);
    if (found !== undefined) return { name, subject, version: found.version };
    throw failure(
      'invalid-schema',
      `Invalid schema: the reference '${name}' names version ${version} of '${subject}', which does not exist`,
    );
  });
  return call.parser.candidate(state, { ...input, references }, normalizes(call, state));
}

/** A Protobuf schema that was registered as text is also found by its descriptor, which spells it differently. */
function findSame(
  call: RegistryCall,
  state: SchemaState,
  { content }: Candidate,
  withDeleted: boolean,
): SubjectVersion | undefined {
  const versions = versionsOf(state, call.subject, withDeleted);
  const by = (field: 'fingerprint' | 'normalizedFingerprint'): SubjectVersion | undefined =>
    versions.findLast(({ id }) => schemaOf(state, id)[field] === content[field]);
  return (
    by('fingerprint') ??
    (content.type === 'PROTOBUF' || normalizes(call, state) ? by('normalizedFingerprint') : undefined)
  );
}

function refuseFlaw({ flaw }: Candidate): void {
  if (flaw !== null) throw failure('invalid-schema', `Invalid schema: ${flaw}`);
}

async function register(call: RegistryCall): Promise<VersionEntity> {
  const { store, parser, subject } = call;
  const { guid, ...placement } = readPlacement(call.body);
  if (placement.id !== null) authorize(call.access, 'alter', GLOBAL);
  const deadline = parser.ports.clock.now() + CHECK_MS_MAX;
  for (let state = await store.current(); ; state = store.local) {
    const { mode, compatibility } = effectiveSettings(state, subject);
    const isImport = placement.id !== null || mode === 'IMPORT';
    const candidate = await candidateOf(call, state, isImport);
    const same = placement.id !== null || placement.deleted ? undefined : findSame(call, state, candidate, false);
    if (same !== undefined && (placement.version ?? same.version) === same.version)
      return versionEntity(call, state, { subject, ...same });
    if (!isImport || !(candidate.isParsed || readFlag(call.query, 'verbatim'))) refuseFlaw(candidate);
    const compared = isImport || mode !== 'READWRITE' ? [] : versionsToCompare(state, subject);
    const reasons = await parser.incompatibilities(state, candidate.source, compatibility, compared);
    if (reasons.length > 0) {
      const details = reasons.slice(0, MESSAGES_MAX).join('; ');
      throw failure(
        'incompatible',
        `Schema being registered is incompatible with an earlier schema for subject "${subject}" (${compatibility}): ${details}`,
      );
    }
    const schema = { ...candidate.content, ...(guid !== null && { guid }) };
    const basis = verdictBasis(state, subject, schema.references);
    const { refusal, versions } = await store.submit({ kind: 'register', subject, schema, basis, ...placement });
    if (refusal === null) {
      call.audit();
      const use = { subject, ...present(versions[0], 'the registered version') };
      // It may have been deleted again, so it is not read back. An imported id keeps its own GUID.
      const stored = store.local.byId.get(`${use.id}`) ?? { ...schema, id: use.id };
      return versionEntity(call, { ...state, byId: state.byId.with(`${use.id}`, stored) }, use);
    }
    if (refusal.reason !== 'stale' || parser.ports.clock.now() > deadline)
      throw failure(refusal.reason, refusal.message);
  }
}

async function lookUp(call: RegistryCall): Promise<VersionEntity> {
  const [state, withDeleted] = [await call.store.current(), readFlag(call.query, 'deleted')];
  requireVersions(state, call.subject, withDeleted);
  const candidate = await candidateOf(call, state, true);
  const same = findSame(call, state, candidate, withDeleted);
  if (same === undefined && !candidate.isParsed) refuseFlaw(candidate);
  if (same === undefined) throw failure('schema-not-found', 'Schema not found');
  return versionEntity(call, state, { subject: call.subject, ...same });
}

/** @param version null: the versions that a registration would be compared with */
async function testCompatibility(call: RegistryCall, version: number | 'latest' | null): Promise<object> {
  const { subject, parser } = call;
  const state = await call.store.current();
  const candidate = await candidateOf(call, state, false);
  if (findSame(call, state, candidate, false) === undefined) refuseFlaw(candidate);
  const chosen = (wanted: number | 'latest'): readonly SubjectVersion[] =>
    wanted === 'latest' ? versionsOf(state, subject, false).slice(-1) : [requireVersion(state, subject, wanted, false)];
  const versions = version === null ? versionsToCompare(state, subject) : chosen(version);
  const reasons = await parser.incompatibilities(
    state,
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
