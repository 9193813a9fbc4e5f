/** Calls between nodes end exactly once: with the response, or with an error that says why not. */
import { describe, expect, it } from 'vitest';
import { byteCount, nodeId } from '../../../raft/index.ts';
import { defineMethod } from '../../../src/replication/rpc/index.ts';
import { REQUESTS_MAX } from '../../../src/replication/rpc/rpc.ts';
import { PeerRig } from '../peer/peer-rig.ts';
import type { StartOptions } from '../peer/peer-rig.ts';

const ECHO = defineMethod<unknown, unknown>('echo', { timeoutMs: 1000 });
const never = (): Promise<never> => new Promise(() => undefined);

async function pair(options: StartOptions = {}) {
  const rig = new PeerRig('calls');
  const [one, two] = [rig.start(1, options), rig.start(2, options)];
  await rig.connect(one, two);
  return { rig, one, two };
}

describe.each(['another', 'the own'])('a call to %s node', (which) => {
  async function setUp() {
    const { rig, one, two } = await pair();
    const server = which === 'another' ? two : one;
    const call = (method, request, timeoutMs?) =>
      rig.world.complete(one.rpc.call(server.id, method, request, timeoutMs));
    return { rig, one, server, call };
  }

  it('carries plain data, and tells the handler who called', async () => {
    const { server, call } = await setUp();
    server.rpc.serve(ECHO, (request, from) => [from.incarnation, request]);
    const request = { text: 'é', bytes: Buffer.from([0, 255]), list: [null, true, -1.5] };
    expect(await call(ECHO, request)).toEqual({ kind: 'ok', value: ['life-1-1', request] });
  });

  it('is handled in a later turn', async () => {
    const { rig, one, server } = await setUp();
    const handled = [];
    server.rpc.serve(ECHO, (request) => handled.push(request));
    const result = one.rpc.call(server.id, ECHO, 'x');
    expect(handled).toEqual([]);
    await rig.world.complete(result);
    expect(handled).toEqual(['x']);
  });

  it('fails when the handler throws or rejects, and is logged', async () => {
    const { rig, server, call } = await setUp();
    server.rpc.serve(ECHO, (isAsync) => {
      if (isAsync) return Promise.reject(new Error('not today'));
      throw new Error('not today');
    });
    for (const isAsync of [false, true])
      expect(await call(ECHO, isAsync)).toEqual({ kind: 'error', code: 'failed', message: 'not today' });
    expect(rig.logged(1, 'peer request failed')).toHaveLength(2);
  });

  it('is unsupported when nobody serves the method or its selector', async () => {
    const { server, call } = await setUp();
    expect(await call(ECHO, null)).toEqual({ kind: 'error', code: 'unsupported', message: 'unknown method echo' });
    const variant = (byte: number) => ({ ...ECHO, selector: Uint8Array.of(9, byte) });
    for (const byte of [1, 2]) server.rpc.serve(variant(byte), (request) => [byte, request]);
    expect((await call(variant(2), 'x')).value).toEqual([2, 'x']);
    expect(await call(variant(3), 'x')).toMatchObject({ code: 'unsupported' });
    server.rpc.serve(variant(1), () => 'replaced');
    expect((await call(variant(1), 'x')).value).toBe('replaced');
  });

  it('is invalid when the request or the response is malformed', async () => {
    const { server, call } = await setUp();
    const method = defineMethod('length', { timeoutMs: 1000, isRequest: (request) => typeof request === 'string' });
    server.rpc.serve(method, (text: string) => text.length);
    expect(await call(method, 7)).toMatchObject({
      code: 'invalid',
      message: 'malformed length: unexpected type or value',
    });
    for (const junk of [[], [99], [5, 1, 200], [0, 0], Array.from({ length: 200_000 }, (_, at) => (at % 2 ? 1 : 7))]) {
      const codec = { ...method.codec, encodeRequest: () => Uint8Array.from(junk) };
      expect(await call({ ...method, codec }, null)).toMatchObject({ code: 'invalid' });
    }
    server.rpc.serve({ ...ECHO, codec: { ...ECHO.codec, encodeResponse: () => Uint8Array.of(99) } }, () => null);
    expect(await call(ECHO, null)).toMatchObject({
      code: 'invalid',
      message: 'malformed echo response: unknown tag 99',
    });
    expect((await call(method, 'abc')).value).toBe(3);
  });

  it("is too large above the caller's limit or the server's", async () => {
    const { server, call } = await setUp();
    const limited = { ...ECHO, requestBytesMax: 10 };
    expect(await call(limited, new Uint8Array(9))).toMatchObject({ code: 'too-large' });
    server.rpc.serve(limited, () => null);
    expect(await call(ECHO, new Uint8Array(9))).toMatchObject({ code: 'too-large' });
    expect(await call(limited, new Uint8Array(8))).toMatchObject({ kind: 'ok' });
  });

  it.each([
    [undefined, 1000],
    [300, 300],
  ])('with timeout %s ends after %i ms, and ignores a late response', async (timeoutMs, expected) => {
    const { rig, server, call } = await setUp();
    let respond;
    server.rpc.serve(ECHO, (request) => request ?? new Promise((resolve) => (respond = resolve)));
    const before = rig.world.now();
    expect(await call(ECHO, null, timeoutMs)).toMatchObject({ code: 'timeout' });
    expect(rig.world.now() - before).toBeCloseTo(expected, 0);
    respond('late');
    expect((await call(ECHO, 'next')).value).toBe('next');
  });

  it('ends when its node closes, which then makes no more calls', async () => {
    const { rig, one, server, call } = await setUp();
    server.rpc.serve(ECHO, never);
    const result = one.rpc.call(server.id, ECHO, null);
    one.rpc.close();
    expect(await rig.world.complete(result)).toMatchObject({ code: 'unavailable' });
    expect(await call(ECHO, null)).toMatchObject({ code: 'unreachable' });
  });
});

describe('a call over the network', () => {
  it('is unreachable at once when the node is not connected', async () => {
    const { one } = await pair();
    expect(await one.rpc.call(nodeId(3), ECHO, null)).toMatchObject({ code: 'unreachable' });
  });

  it('is unavailable when the connection breaks before the response', async () => {
    const { rig, one, two } = await pair();
    two.rpc.serve(ECHO, never);
    const result = one.rpc.call(two.id, ECHO, null);
    await rig.runFor(5);
    two.machine.kill();
    expect(await rig.world.complete(result)).toMatchObject({ code: 'unavailable' });
  });

  it('is too large when the request or the response exceeds a frame', async () => {
    const size = byteCount(100_000);
    const { rig, one, two } = await pair({ limits: { frameBytesMax: size, frameBytesTarget: size } });
    two.rpc.serve(ECHO, () => new Uint8Array(size));
    for (const [request, subject] of [
      [new Uint8Array(size), 'request'],
      [null, 'response'],
    ]) {
      const result = await rig.world.complete(one.rpc.call(two.id, ECHO, request));
      expect(result).toMatchObject({ code: 'too-large', message: `a ${subject} of 100004 bytes is too long` });
    }
  });

  it('accepts a response only from the node that was asked', async () => {
    const { rig, one, two } = await pair();
    two.rpc.serve(ECHO, () => 'asked');
    const result = one.rpc.call(two.id, ECHO, null);
    one.rpc.onCall({ node: nodeId(3), incarnation: 'other' }, { kind: 'failure', id: 1, reason: 'swapped' });
    one.rpc.onCall({ node: two.id, incarnation: two.life }, { kind: 'failure', id: 999, reason: 'swapped' });
    expect((await rig.world.complete(result)).value).toBe('asked');
  });

  it('is not answered to a later incarnation of the caller', async () => {
    const { rig, one, two } = await pair();
    let respond;
    two.rpc.serve(ECHO, (request) => request ?? new Promise((resolve) => (respond = resolve)));
    void one.rpc.call(two.id, ECHO, null);
    await rig.runFor(5);
    one.machine.kill();
    const again = rig.start(1);
    await rig.connect(again, two);
    // It has the same id as the earlier incarnation's request.
    const result = again.rpc.call(two.id, ECHO, 'own');
    respond('meant for another');
    expect((await rig.world.complete(result)).value).toBe('own');
  });

  it("that arrives before the server's own connection stands is answered as soon as it does", async () => {
    const rig = new PeerRig('early');
    const two = rig.start(2, { peers: [] });
    const one = rig.start(1, { peers: [2] });
    two.rpc.serve(ECHO, (request) => request);
    rig.world.network.setLatency(two.machine, one.machine, { least: 0.1, tail: 0 });
    await rig.until(() => one.transport.status(two.id)?.connected === true);
    const started = rig.world.now();
    expect((await rig.world.complete(one.rpc.call(two.id, ECHO, 'x'))).value).toBe('x');
    expect(rig.world.now() - started).toBeLessThan(10);
  });

  it('is refused beyond the limit of requests in flight, until one finishes', async () => {
    const { rig, one, two } = await pair();
    const responders = [];
    two.rpc.serve(ECHO, (request) => request ?? new Promise((resolve) => responders.push(resolve)));
    for (let count = 0; count < REQUESTS_MAX; count += 1) void one.rpc.call(two.id, ECHO, null);
    const call = () => rig.world.complete(one.rpc.call(two.id, ECHO, 'x'));
    expect(await call()).toMatchObject({ code: 'failed', message: 'too many requests in flight' });
    responders[0](null);
    expect((await call()).value).toBe('x');
  });
});
