/** Large frames are read straight into their receiver's memory, over loopback sockets. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ChunkBuffer } from '../../../src/platform/bytes/index.ts';
import { NodeNetwork } from '../../../src/platform/runtime/node-network.ts';
import { seededBytes } from '../../seed.ts';

const FRAME_BYTES = 300_000;
const SENT = seededBytes(20 * FRAME_BYTES);

/** Resuming restarts reading, which must not break a socket that has seen its end. */
async function answerLater(connection) {
  connection.pause();
  connection.resume();
  await nextTurn();
  await nextTurn();
  connection.write([Buffer.from('bye')]);
  connection.end();
}

/** Sends all frames and ends its side. The server answers after that. */
async function transfer(onChunk) {
  const input = new ChunkBuffer();
  const frames: Buffer[] = [];
  let directBytes = 0;
  const listener = await new NodeNetwork(() => undefined).listen('127.0.0.1', 0, (connection) => ({
    readTarget: () => (input.missingBytes > 0 ? input.allocateAhead() : null),
    onData: (chunk) => {
      if (chunk.buffer.byteLength === FRAME_BYTES) directBytes += chunk.length;
      input.push(chunk);
      while (input.gather(FRAME_BYTES)) frames.push(input.take(FRAME_BYTES));
      onChunk(connection);
    },
    onHalfClose: () => void answerLater(connection),
    onDrain: () => undefined,
    onClose: () => undefined,
  }));
  const client = connect({ port: listener.port, host: '127.0.0.1' }).end(SENT);
  const [answer] = await once(client, 'data');
  await listener.close();
  expect([String(answer), Buffer.concat(frames).equals(SENT)]).toEqual(['bye', true]);
  return directBytes;
}

test('frames arrive in place', async () => {
  expect(await transfer(() => undefined)).toBeGreaterThan(SENT.length / 3);
});

test('a paused connection delivers nothing, and goes on in order', async () => {
  let [chunks, isPaused, whilePaused] = [0, false, 0];
  await transfer(async (connection) => {
    if (isPaused) whilePaused += 1;
    if ((chunks += 1) % 3 > 0) return;
    isPaused = true;
    connection.pause();
    for (let turn = 0; turn < chunks % 4; turn += 1) await nextTurn();
    isPaused = false;
    connection.resume();
  });
  expect(whilePaused).toBe(0);
});
