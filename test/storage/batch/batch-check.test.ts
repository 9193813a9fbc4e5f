/** The gate for produce requests gives Kafka's verdicts, and stamps what Kafka stamps. */
import { expect, test } from 'vitest';
import { offset, term } from '../../../raft/index.ts';
import { refusalCode } from '../../../src/protocols/kafka/handlers/refusal-code.ts';
import { checkProduce, intactHeader, stampBatch, stampTimestamp } from '../../../storage/batch/index.ts';
import type { AcceptedBatch, ProduceRules, RefusedBatch } from '../../../storage/batch/index.ts';
import { fixtureLines } from '../../kafka-wire/fixture.ts';
import { codesOf, corrupt } from './corrupt.ts';

const NOW = 1_760_000_000_000;
const RULES: ProduceRules = {
  maxBytes: 1_048_588,
  timestamps: [-Infinity, NOW + 3_600_000],
  timestampType: 'create',
  keyRequired: false,
  zstdAllowed: true,
};

function codeOf(check: AcceptedBatch | RefusedBatch): number {
  return check.kind === 'accepted'
    ? 0
    : refusalCode({ kind: check.reason, reason: check.detail, records: check.records });
}

test.each(corrupt.map((line) => [line.name, line] as const))('%s gets the code that Kafka gives', (_name, batch) => {
  expect(codesOf(batch)).toContain(codeOf(checkProduce(Buffer.from(batch.hex, 'hex'), RULES)));
});

test('accepted batches are stored as Kafka stores them: offset, term and timestamps stamped', () => {
  let compared = 0;
  for (const { name, hex, code, append } of corrupt) {
    const check = checkProduce(Buffer.from(hex, 'hex'), RULES);
    if (check.kind === 'refused' || code !== 0 || append?.stored === undefined) continue;
    const batch = Buffer.from(check.batch);
    stampBatch(batch, offset(0), term(3));
    stampTimestamp(batch, 'create', check.maxTimestamp);
    expect(batch.toString('hex'), name).toBe(append.stored);
    expect(intactHeader(batch)).toBeTypeOf('object');
    compared += 1;
  }
  expect(compared).toBeGreaterThan(10);
});

interface Step {
  readonly now: number;
  readonly leaderEpoch: number;
  readonly origin: string;
  readonly hex: string;
  readonly result: {
    readonly code?: number;
    readonly firstOffset?: number;
    readonly stored?: string;
    readonly recordErrors?: readonly { readonly batchIndex: number }[];
  };
}
interface Scenario {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
  readonly steps: readonly Step[];
}

function rulesOf(config: Scenario['config'], now: number): ProduceRules {
  const before = Number(config['message.timestamp.before.max.ms'] ?? Infinity);
  const after = Number(config['message.timestamp.after.max.ms'] ?? 3_600_000);
  return {
    maxBytes: Number(config['max.message.bytes'] ?? RULES.maxBytes),
    timestamps: [now - before, now + after],
    timestampType: config['message.timestamp.type'] === 'LogAppendTime' ? 'append' : 'create',
    keyRequired: config['cleanup.policy'] === 'compact',
    zstdAllowed: true,
  };
}

const STATELESS = [
  'plain',
  'append-time',
  'create-time-from-append-time',
  'timestamps',
  'compact',
  'too-large',
  'several-batches',
];
const scenarios = fixtureLines('appends')
  .map((line) => JSON.parse(line) as Scenario)
  .filter(({ name }) => STATELESS.includes(name));

test.each(scenarios.map((line) => [line.name, line] as const))(
  'appends of the scenario %s are answered and stored as by Kafka',
  (_name, { config, steps }) => {
    for (const { now, leaderEpoch, origin, hex, result } of steps.filter((step) => step.origin === 'CLIENT')) {
      const rules = rulesOf(config, now);
      const check = checkProduce(Buffer.from(hex, 'hex'), rules);
      expect(codeOf(check), origin).toBe(result.code ?? 0);
      if (check.kind === 'refused') {
        if (check.records.length > 0)
          expect(check.records).toEqual(result.recordErrors?.map(({ batchIndex }) => batchIndex));
        continue;
      }
      const batch = Buffer.from(check.batch);
      stampBatch(batch, offset(result.firstOffset ?? 0), term(leaderEpoch));
      stampTimestamp(batch, rules.timestampType, rules.timestampType === 'append' ? now : check.maxTimestamp);
      expect(batch.toString('hex')).toBe(result.stored);
    }
  },
);

test('zstd is refused below Produce 7', () => {
  const zstd = corrupt.find(({ name }) => name === 'zstd-good');
  const check = checkProduce(Buffer.from(zstd?.hex ?? '', 'hex'), { ...RULES, zstdAllowed: false });
  expect(check).toMatchObject({ kind: 'refused', reason: 'unsupported-compression' });
});
