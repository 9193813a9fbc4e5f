/** An item that no peer frame can hold, such as a huge compressed message that an earlier release accepted. */
import { expect, it } from 'vitest';
import { EndOfTurn } from '../../../src/queue/service/relay/end-of-turn.ts';
import { Relay } from '../../../src/queue/service/relay/relay.ts';
import { OK } from '../../../src/queue/service/index.ts';
import { DEFAULT_PEER_LIMITS } from '../../../src/replication/peer/index.ts';

const HUGE = Buffer.alloc(DEFAULT_PEER_LIMITS.frameBytesMax + 1, 'abc');

/** Node 1 opens a stream that gets `small, huge, small` and one that gets `small`, and makes a call with a huge request. */
function exchange(mayFragment: boolean): unknown[][] {
  const turn = new EndOfTurn({ defer: () => undefined });
  const relays = [1, 2].map((self) => {
    const post = (to: number, body: Uint8Array): boolean => {
      if (body.length > DEFAULT_PEER_LIMITS.frameBytesMax) return false;
      turn.add(0, () => relays[to - 1].onPost(self, body));
      return true;
    };
    const transport = { post, room: () => 1, status: () => ({ connected: true }), together: (send) => send() };
    return new Relay({ self, incarnation: 'a', transport, turn, mayFragment: () => mayFragment });
  });
  relays[1].serveNode('send', (request, stream) => {
    for (const body of request === 'huge' ? ['small', HUGE, 'small'] : ['small']) stream.send(body);
    stream.end(OK);
  });
  const heard = ['huge', 'plain', HUGE].map((request) => {
    const events: unknown[] = [];
    relays[0].open(2, 'send', { topicId: '', partition: 0 }, request, {
      onMessage: (body) => events.push(body instanceof Uint8Array ? HUGE.equals(body) : body),
      onEnd: (result) => events.push(result.kind === 'ok' ? 'end' : result.code),
    });
    return events;
  });
  turn.run();
  return heard;
}

it('travels in fragments', () => {
  expect(exchange(true)).toEqual([
    ['small', true, 'small', 'end'],
    ['small', 'end'],
    ['small', 'end'],
  ]);
});

it('ends only its own stream while older nodes may be present', () => {
  expect(exchange(false)).toEqual([['small', 'too-large'], ['small', 'end'], ['too-large']]);
});
