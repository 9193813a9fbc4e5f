/** Links with a lasting distance and a bandwidth that their connections share. */
import { expect, test } from 'vitest';
import { World } from '../../../chaos/sim/index.ts';
import type { Connection } from '../../../src/platform/ports/index.ts';

/** 1,000 bytes per millisecond. */
const SHAPE = { roundTripMs: 20, mbit: 8 };

async function sites(shape = {}) {
  const world = new World({ seed: 1 });
  const [a, b, far] = ['a', 'b', 'far'].map((name) => world.machine(name));
  const [forth, back] = world.network.shape([a, b], [far], { ...SHAPE, ...shape });
  const ports = new Map([a, b, far].map((machine) => [machine, machine.ports()]));
  let port = 9000;
  async function stream(from = a, to = far) {
    const chunks: Buffer[] = [];
    const seen = { bytes: 0, closed: null, text: () => Buffer.concat(chunks).toString() };
    const reader = {
      onData: (chunk) => void (chunks.push(Buffer.from(chunk)), (seen.bytes += chunk.length)),
      onDrain() {},
      onClose: (reason) => void (seen.closed = reason),
    };
    await world.complete(ports.get(to).network.listen(to.name, (port += 1), () => reader));
    const opening = new Promise<Connection>((resolve, reject) =>
      ports
        .get(from)
        .network.connect(to.name, port, (end) => (resolve(end), { onData() {}, onDrain() {}, onClose() {} }), reject),
    );
    const end = await world.complete(opening);
    return { end, seen, write: (bytes) => end.write([Buffer.alloc(bytes)]) };
  }
  async function timeUntil(holds) {
    const since = world.now();
    expect(await world.run(holds, { milliseconds: 60_000 })).toBe(true);
    return world.now() - since;
  }
  return { world, a, b, far, forth, back, stream, timeUntil };
}

test('connections between two sites share the bandwidth equally, and the way back has its own', async () => {
  const { world, a, b, far, forth, stream } = await sites();
  const streams = [await stream(a), await stream(a), await stream(b), await stream(far, a)];
  for (const { write } of streams) write(5_000_000);
  await world.runFor(3010);
  expect(streams.map(({ seen }) => Math.round(seen.bytes / 200_000))).toEqual([5, 5, 5, 15]);
  expect(forth.sentBytes).toBeCloseTo(3_010_000, -1);
});

test("a byte waits for its own socket's buffer, but on another connection only for the router's queue", async () => {
  const { stream, timeUntil } = await sites();
  const [busy, idle] = [await stream(), await stream()];
  busy.write(2_000_000);
  busy.write(1);
  idle.write(1);
  const idleMs = await timeUntil(() => idle.seen.bytes === 1);
  expect(idleMs).toBeGreaterThan(60);
  expect(idleMs).toBeLessThan(70);
  expect(idleMs + (await timeUntil(() => busy.seen.bytes > 2_000_000))).toBeCloseTo(2010, -1);
});

test('a socket takes its buffer at once, and sends one buffer per round trip at most', async () => {
  const { world, stream } = await sites({ mbit: undefined, socketBytes: 256 * 1024 });
  const { end, seen, write } = await stream();
  write(16 * 256 * 1024);
  expect(end.queuedBytes).toBe(15 * 256 * 1024);
  await world.runFor(100);
  expect(seen.bytes).toBe(5 * 256 * 1024);
});

test('bytes and the end of the stream keep their order through a partition, and the shape outlasts the heal', async () => {
  const { world, a, far, stream, timeUntil } = await sites();
  const { end, seen } = await stream();
  const lines = Array.from({ length: 1000 }, (_, at) => `${at}`.padEnd(1000, '.'));
  for (const line of lines) end.write([Buffer.from(line)]);
  end.end();
  await world.runFor(100);
  world.network.block(a, far);
  await world.runFor(2000);
  world.network.heal();
  expect(world.network.isHealed).toBe(true);
  expect(await timeUntil(() => seen.closed !== null)).toBeGreaterThan(800);
  expect([seen.closed, seen.text()]).toEqual(['ended', lines.join('')]);
});

test('a new shape applies to bytes that already wait', async () => {
  const { world, a, far, stream, timeUntil } = await sites();
  const { seen, write } = await stream();
  write(3_000_000);
  world.network.shape([a], [far], { roundTripMs: 20 });
  expect(await timeUntil(() => seen.bytes === 3_000_000)).toBeLessThan(70);
});

test('what a machine had buffered when it lost power does not use the link', async () => {
  const { world, a, forth, stream } = await sites();
  (await stream()).write(3_000_000);
  a.powerLoss();
  await world.runFor(3000);
  expect(forth.sentBytes).toBeLessThan(60_000);
});
