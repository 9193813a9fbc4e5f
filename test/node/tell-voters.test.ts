/** Whom a start waits for, and a setting `voters` that is not what the cluster began with. */
import { expect, it } from 'vitest';
import { directoryId, nodeId } from '../../raft/index.ts';
import { tellOtherVoters, tellWaiting } from '../../src/node/tell-voters.ts';
import type { LogSink } from '../../src/platform/ports/index.ts';

const configured = [1, 2, 3].map((id) => ({ node: nodeId(id), peer: { host: `10.0.0.${id}`, port: 9192 } }));

function told(tell: (sink: LogSink) => void): readonly unknown[] {
  const lines: unknown[] = [];
  const sink: LogSink = { log: (_level, _message, fields) => lines.push(fields), child: () => sink };
  tell(sink);
  return lines;
}

it('a node without a controller names the voters that it does not reach', () => {
  expect(told((sink) => tellWaiting(configured, (node) => node === 2, sink))).toEqual([
    { missing: '1@10.0.0.1:9192 3@10.0.0.3:9192', next: expect.stringContaining('flotilla cluster rescue') },
  ]);
});

it('a node that the cluster has refused repeats the reason, and suggests no rescue', () => {
  expect(told((sink) => tellWaiting([], () => false, sink, 'add join'))).toEqual([{ reason: 'add join' }]);
});

it('other voters than the cluster’s are told, in whatever order they stand', () => {
  const voters = [3, 1, 2].map((id) => ({ node: nodeId(id), directory: directoryId(`d${id}`) }));
  expect(told((sink) => tellOtherVoters(configured, voters, sink))).toEqual([]);
  expect(told((sink) => tellOtherVoters(configured, voters.slice(1, 2), sink))).toEqual([
    { setting: '1,2,3', voters: '1' },
  ]);
});
