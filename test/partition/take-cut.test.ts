/** Which attempts at a cut count, against scripted nodes. */
import { describe, expect, it } from 'vitest';
import { decodeImage, emptyImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import { takeCut } from '../../src/partition/backup/take-cut.ts';

const NODES = [1, 2, 3];
const LEADER = { index: 0, leader: 1, leaderTerm: 5, leaderIncarnation: 'first', replication: 'isr', version: 3 };

function imageWith(...partitions: readonly object[]): MetadataImage {
  const brokers = new Map(NODES.map((node) => [node, { node, fenced: false }]));
  return { end: 9, brokers, topicsById: new Map([['id', { id: 'id', name: 't', partitions }]]) } as never;
}

interface Script {
  /** What the controller has during the pause. */
  readonly image?: MetadataImage | null;
  readonly voters?: readonly number[];
  readonly unready?: readonly unknown[];
  /** Replaces responses, by `method node`. Null: a timeout. */
  readonly responses?: Readonly<Record<string, object | null>>;
}

async function attempt({ image = imageWith(LEADER), voters = [], unready = [], responses = {} }: Script) {
  const calls: string[] = [];
  const call = (node: number, { name }: { name: string }) => {
    const key = `${name.replace('backup.', '')} ${node}`;
    calls.push(key);
    const led = node === 1 ? [['id', 0, 5, 2, 7, 4, false, 100, voters]] : [];
    const usual = { incarnation: 'first', led, unready, wasPaused: true, quorumTerms: [['id', 0, 5]] };
    const value = { ...usual, ...responses[key] };
    return Promise.resolve(responses[key] === null ? { kind: 'error', code: 'timeout' } : { kind: 'ok', value });
  };
  const ports = { clock: { now: () => 0, wallNow: () => 1000 }, log: { log: () => undefined } };
  const readImage = () => Promise.resolve(image);
  const result = await takeCut({
    ports,
    rpc: { call, allowanceMs: 0 },
    held: imageWith(LEADER),
    token: 'a',
    readImage,
  } as never);
  return { result, calls };
}

const LATER_TERM = { quorumTerms: [['id', 0, 6]] };
const CREATED = imageWith(LEADER, { ...LEADER, index: 1, version: 0 });

describe('an attempt at a cut', () => {
  it.each<[string, Script]>([
    ['all nodes respond', {}],
    ['a node that leads nothing is down', { responses: { 'prepare 3': null, 'pause 3': null } }],
    ['a minority has left the term of a quorum leader', { voters: NODES, responses: { 'resume 3': LATER_TERM } }],
  ])('counts if %s', async (_, script) => {
    const partitions = [{ term: 5, logStart: 2, end: 7, lastTerm: 4 }];
    expect((await attempt(script)).result).toMatchObject({ kind: 'cut', time: 1000, topics: [{ partitions }] });
  });

  it('takes a partition that its first leader has not opened as empty', async () => {
    expect((await attempt({ image: CREATED })).result).toMatchObject({
      topics: [{ partitions: [{ end: 7 }, { end: 0 }] }],
    });
  });

  it.each<[string, Script]>([
    ['node 2 did not respond within 501 ms', { responses: { 'pause 2': null } }],
    ['node 1 did not respond within 501 ms', { responses: { 'resume 1': { wasPaused: false } } }],
    ['the controller did not respond in time', { image: null }],
    ['t-0 changed its leader', { image: imageWith({ ...LEADER, leaderTerm: 6 }) }],
    ['t-0 is led by node 1, which does not respond', { responses: { 'pause 1': { incarnation: 'second' } } }],
    ['t-0 has a new leader', { responses: { 'pause 1': { led: [] } } }],
    ['t-1 has a new leader', { image: CREATED, unready: [['id', 1]] }],
    ['t-0 has no majority', { voters: NODES, responses: { 'resume 2': LATER_TERM, 'resume 3': LATER_TERM } }],
  ])('fails, and resumes every node: %s', async (reason, script) => {
    const { result, calls } = await attempt(script);
    expect(result).toEqual({ kind: 'unavailable', reason: expect.stringContaining(reason) });
    expect(calls.slice(-3)).toEqual(['resume 1', 'resume 2', 'resume 3']);
  });

  it('pauses nothing while a leader is down', async () => {
    const { result, calls } = await attempt({ responses: { 'prepare 1': null } });
    expect([result.kind, calls]).toEqual(['unavailable', ['prepare 1', 'prepare 2', 'prepare 3']]);
  });
});

it('keeps holds and the last backup in a metadata snapshot', () => {
  const holds = [null, 'a full disk'].map((liftedBecause, id) => ({
    id: `${id}`,
    holdMs: 1000,
    renewals: id,
    liftedBecause,
  }));
  const backups = { holds, lastCompleted: 1_800_000_000_000 };
  expect(decodeImage(encodeImage({ ...emptyImage(), featureLevel: 3, backups }))).toMatchObject({ image: { backups } });
});
