/** A connection's limits count what it uses now. */
import { expect, it } from 'vitest';
import { Telemetry } from '../../../src/protocols/rocketmq/grpc/telemetry.ts';
import { PullPositions } from '../../../src/protocols/rocketmq/remoting/pull-positions.ts';

it('a pull position in use outlasts any number of others, and a group that shuts down frees its own', () => {
  let retained = 0;
  const connection = { retain: () => (retained += 1) > 0, unretain: () => (retained -= 1) };
  const positions = new PullPositions(connection, () => {});
  const pull = (group, partition) => positions.update({ group, topic: { id: 'id', name: 't' }, partition });
  const live = pull('live', 0);
  for (let partition = 0; partition < 17_000; partition += 1) {
    pull('gone', partition);
    if (partition % 100 === 0) expect(pull('live', 0)).toBe(live);
  }
  expect(retained).toBe(16_384);
  positions.forget('gone');
  expect(retained).toBe(1);
});

it('a deleted topic does not count towards the limit of check-backs', () => {
  const topicsByName = new Map(Array.from({ length: 1001 }, (_, index) => [`t${index}`, { name: `t${index}` }]));
  let checked;
  const checkBacks = {
    join: (name, { producerGroups }) => (checked = producerGroups.add(name)),
    leave: ({ producerGroups }, names) => names.map((name) => producerGroups.delete(name)),
  };
  const telemetry = new Telemetry({ node: { image: () => ({ topicsByName }) }, server: { checkBacks } });
  const call = { isOver: false, onOver: () => {}, send: () => {} };
  telemetry.onCommand({ settings: { publishing: { topics: [...topicsByName.values()] } } }, call);
  expect(checked.has('t1000')).toBe(false);
  topicsByName.delete('t0');
  telemetry.checkBack('t1000');
  expect([checked.has('t1000'), checked.size]).toEqual([true, 1000]);
});
