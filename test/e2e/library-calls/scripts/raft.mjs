/** A sole voter elects itself. */
import assert from 'node:assert/strict';
import { createCore, seededRandom, step } from 'flotilla/raft';

const self = { node: 1, directory: 'disk' };
const timing = { heartbeat: 100, electionTimeoutMin: 300, electionTimeoutMax: 600, lagMax: 2000 };
const sizes = { appendBytesMax: 1e6, inflightBytesMax: 1e7, inflightAppendsMax: 64, snapshotChunkBytesMax: 0 };
const log = { logStart: 0, logStartTerm: 0, logEnd: 0, highWatermark: 0, terms: [], voters: [] };
const config = { policy: 'quorum', self, incarnation: 'first', random: seededRandom('1'), ...timing, ...sizes };
const core = createCore(config, { ...log, hardState: { term: 0, votedFor: null }, initialVoters: [self] }, 0);
const effects = [...step(core, { kind: 'tick' }, 1000)];
for (const { kind, sequence } of effects)
  if (kind === 'persist') effects.push(...step(core, { kind: 'persisted', sequence }, 1000));
assert(effects.some(({ role }) => role === 'leader'));
console.log('finished');
