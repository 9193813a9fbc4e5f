/** Which copies a leader throttles. */
import { expect, it } from 'vitest';
import { emptyImage, REASSIGNMENT_RATE } from '../../src/cluster/metadata/index.ts';
import { partitionGroup } from '../../src/partition/index.ts';
import { replicationLimits } from '../../src/partition/hosting/replication-limits.ts';
import { SendThrottle } from '../../src/replication/replica/send-throttle.ts';
import { WriteCredit } from '../../src/replication/replica/write-credit.ts';
import { ManualClock } from '../cluster/controller/manual-clock.ts';

function limitsOf(replication, leader, goal, configs, isr = [1, 2, 3]) {
  const reassignment = { original: [1, 2, 3], target: [1, 2, 4], goal };
  const partition = { index: 0, replication, leader, replicas: [1, 2, 4, 3], isr, reassignment };
  const image = {
    ...emptyImage(),
    clusterConfigs: new Map(configs),
    topicsById: new Map([['id', { id: 'id', configs: new Map(), partitions: [partition] }]]),
  };
  return replicationLimits(1, () => image)(partitionGroup('id', 0), 4);
}

const SET_RATE = [['autopilot.throttled.rate', '1000']];
const limitsOfNode1 = (replication, leader) =>
  limitsOf(replication, leader, 'balance', SET_RATE)?.map(({ bytesPerSecond }) => bytesPerSecond);

/** MiB that a copy sends in a second, after 15 s in which each timer was `lateMs` late. */
async function copyRate(goal, configs, lateMs) {
  const clock = new ManualClock();
  const limits = limitsOf('isr', 1, goal, configs);
  const from = clock.now() + 15_000;
  let sent = 0;
  const send = () => {
    for (let next; (next = throttle.reserve(limits, 1 << 20)) !== null;) if (clock.now() > from) sent += next.bytesMax;
  };
  const throttle = new SendThrottle(clock, () => limits, send);
  send();
  while (clock.now() < from + 6000) {
    clock.stall(20 + lateMs);
    await clock.advance(0);
  }
  return Math.round(sent / 6 / 2 ** 20);
}

it('slows a copy on a busy node, unless it restores redundancy or an operator has set the rate', async () => {
  expect(await copyRate('balance', [], 0)).toBe(64);
  expect(await copyRate('balance', [], 10)).toBe(4);
  expect(await copyRate('copies', [], 10)).toBe(64);
  expect(await copyRate('balance', [['autopilot.throttled.rate', String(32 << 20)]], 10)).toBe(32);
});

it('throttles the copy of a quorum partition before the metadata records its new leader', () => {
  expect(limitsOfNode1('quorum', 1)).toEqual([1000, 1000]);
  expect(limitsOfNode1('quorum', null)).toEqual([1000, 1000]);
  expect(limitsOfNode1('quorum', 2)).toEqual([1000, 500]);
  expect(limitsOfNode1('isr', 2)).toBeUndefined();
});

it('gives a copy for balance the full rate once its partition has lost a replica', () => {
  const yields = (isr) => limitsOf('isr', 1, 'balance', [], isr).some((limit) => limit.yields);
  expect([yields([1, 2, 3]), yields([1, 2])]).toEqual([true, false]);
});

/** Copies that take turns for 10 s. `writes` gives the bytes appended in each 20 ms. Returns how much each has gained on its log. */
function gains(configs, ...copies) {
  const clock = new ManualClock();
  const limits = limitsOf('isr', 1, 'balance', configs);
  const throttle = new SendThrottle(
    clock,
    () => limits,
    () => undefined,
  );
  const streams = copies.map((copy) => ({ writes: () => 0, batch: 1, ticks: 500, ...copy, written: 0, sent: 0 }));
  for (const stream of streams) stream.credit = new WriteCredit(() => stream.written);
  const queue = new Set(streams);
  for (let tick = 0; tick < 500; tick += 1) {
    clock.stall(20);
    for (const stream of streams) stream.written += stream.writes(tick);
    for (const stream of queue) {
      const next = tick < stream.ticks ? throttle.reserve(limits, 1 << 20, stream.credit) : null;
      if (next === null) continue;
      const bytes = Math.max(stream.batch, next.bytesMax);
      next.settle(bytes);
      stream.sent += bytes;
      queue.delete(stream);
      if (tick + 1 < stream.ticks) queue.add(stream);
    }
  }
  return streams.map(({ sent, written }) => sent - written);
}

it.each([[[]], [[['autopilot.throttled.rate', String(1 << 20)]]]])(
  'gains on bursts of writes with the configs %j',
  (configs) => {
    const [gain] = gains(configs, { writes: (tick) => (tick % 50 === 0 ? 16 << 20 : 0) });
    expect(gain).toBeGreaterThanOrEqual(5 << 20);
  },
);

it('splits the rate evenly between the copies of a busy and a quiet partition', () => {
  const perSecond = gains(SET_RATE, { writes: () => 100 }, {}).map((gain) => 100 * Math.round(gain / 1000));
  expect(perSecond).toEqual([500, 500]);
});

it('gives no copy the credit of one that was cancelled', () => {
  const [, gain] = gains(SET_RATE, { writes: () => 100_000, ticks: 1 }, {});
  expect(gain).toBeLessThanOrEqual(10_000);
});

it('lets no large batches through for small writes', () => {
  const [gain] = gains(SET_RATE, { writes: () => 2, batch: 500 });
  expect(gain).toBeLessThanOrEqual(10_000);
});

it("gives no credit against an operator's throttle", () => {
  expect(gains([[REASSIGNMENT_RATE, '1000']], { writes: () => 100 })).toEqual([10_000 - 50_000]);
});

it('saves no budget while a sender has nothing to copy, and others have its share', () => {
  const clock = new ManualClock();
  const limits = limitsOf('isr', 1, 'copies', SET_RATE);
  const throttle = new SendThrottle(
    clock,
    () => limits,
    () => undefined,
  );
  const sendsAfter = (ms) => {
    clock.stall(ms);
    let sends = 0;
    while (throttle.reserve(limits, 20) !== null) sends += 1;
    return sends;
  };
  throttle.reserve(limits, 20);
  expect(sendsAfter(1000)).toBe(1);
  // Now it waits, and its timer is late.
  expect(sendsAfter(1000)).toBe(11);
});

it('saves no budget after a copy that was cancelled while it waited', async () => {
  const clock = new ManualClock();
  const limits = limitsOf('isr', 1, 'copies', SET_RATE);
  const throttle = new SendThrottle(
    clock,
    () => limits,
    () => undefined,
  );
  const sendTwice = () => [1, 2].map(() => throttle.reserve(limits, 20) !== null);
  expect(sendTwice()).toEqual([true, false]);
  await clock.advance(1000);
  expect(sendTwice()).toEqual([true, false]);
});
