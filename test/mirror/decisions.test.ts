/** The controller's decisions about a mirror that the engine's tests do not reach. */
import { expect, it } from 'vitest';
import { decide } from '../../src/cluster/controller/index.ts';
import type { DecisionContext, MirrorChange } from '../../src/cluster/controller/index.ts';
import { applyRecords, emptyImage } from '../../src/cluster/metadata/index.ts';
import type { MirrorSettings } from '../../src/cluster/metadata/index.ts';

const settings: MirrorSettings = {
  bootstrap: ['source:9092'],
  sourceClusterId: 'one',
  topicPattern: '.*',
  excludePattern: null,
  groupPattern: '.*',
  ignoreConfigs: [],
  replicationFactor: null,
  sasl: null,
  tls: null,
};
const { end, term } = emptyImage();
const image = applyRecords(
  emptyImage(),
  [{ kind: 'mirror-set', name: 'm', header: { version: 7, phase: 'confirming', settings } }],
  end,
  term,
);
const decision = (change: MirrorChange): unknown =>
  decide(image, { kind: 'change-mirror', name: 'm', change }, {} as DecisionContext);

it('does not fail a topic because no node is serving yet', () => {
  const source = { id: 'id', starts: [0], configs: [], seenAt: 1 };
  expect(decision({ kind: 'sync-topic', version: 7, topic: 't', source })).toMatchObject({
    records: [],
    answer: { kind: 'done' },
  });
});

it('refuses a promotion that was confirmed for an earlier version', () => {
  expect(decision({ kind: 'advance', version: 6, phase: 'promoted' })).toMatchObject({
    records: [],
    answer: { refusal: { reason: 'stale-version' } },
  });
});

it('refuses an update that leads to another cluster', () => {
  const refusal = { message: 'mirror m copies cluster one, not two' };
  expect(decision({ kind: 'update', settings: { ...settings, sourceClusterId: 'two' } })).toMatchObject({
    records: [],
    answer: { refusal },
  });
});
