/** Which empty appends a leader of an embedded log drops, and in which order it sends the rest. */
import { expect, it } from 'vitest';
import { EmptyAppends } from '../../src/log/empty-appends.ts';

function rig() {
  const [sent, deferred] = [[], []];
  const transport = { send: (to, _group, { name }) => sent.push(`${to} ${name}`) > 0, room: () => 1 };
  const appends = new EmptyAppends(transport, { defer: (task) => deferred.push(task) });
  const send = (to, name, batches = [], kind = 'append') => appends.send(to, 'log', { kind, name, batches });
  const settle = () => {
    while (deferred.length > 0) deferred.shift()();
    return sent;
  };
  return { send, settle };
}

it('drops an empty append only for the peer that gets a later one', () => {
  const { send, settle } = rig();
  send(2, 'commit');
  send(3, 'commit');
  send(2, 'batch', [{}]);
  expect(settle()).toEqual(['2 batch', '3 commit']);
  send(2, 'older');
  send(2, 'newer');
  expect(settle().slice(2)).toEqual(['2 newer']);
});

it('keeps it ahead of another kind of message', () => {
  const { send, settle } = rig();
  send(2, 'commit');
  send(2, 'transfer', [], 'timeout-now');
  expect(settle()).toEqual(['2 commit', '2 transfer']);
});
