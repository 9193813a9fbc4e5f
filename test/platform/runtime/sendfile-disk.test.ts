/** Zero-copy reads against the real kernel. Where they are unavailable, each test checks that none is offered. */
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Connection, LogSink } from '../../../src/platform/ports/index.ts';
import { loadLibc } from '../../../src/platform/runtime/libc.ts';
import { cachestatFailure, LinuxPageCache } from '../../../src/platform/runtime/linux-page-cache.ts';
import { NodeClock } from '../../../src/platform/runtime/node-clock.ts';
import { NodeNetwork } from '../../../src/platform/runtime/node-network.ts';
import { SendfileDisk } from '../../../src/platform/runtime/sendfile-disk.ts';
import { seededBytes } from '../../seed.ts';

const DATA = seededBytes(1 << 20);
const POSIX_FADV_DONTNEED = 4;

/** A segment that ends with intact DATA at `at`. */
async function segment() {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'flotilla-test-')));
  const errors: unknown[] = [];
  const log: LogSink = { log: (_level, _message, fields) => void errors.push(fields?.error), child: () => log };
  const disk = new SendfileDisk(new NodeClock(), log);
  const file = await disk.open(join(directory, '0.log'), 'exclusive');
  onTestFinished(() => file.close().then(() => rmSync(directory, { recursive: true })));
  let at = -DATA.length;
  const isIntact = (): boolean => file.pages.areIntact(at, DATA.length);
  const append = async (): Promise<void> => {
    await file.write([DATA], (at += DATA.length));
    expect(isIntact() || errors.length > 0).toBe(true);
  };
  await vi.waitFor(append, 20_000);
  return { disk, file, at, isIntact, errors };
}

async function evict(file): Promise<void> {
  await file.datasync();
  const isOurs = (link: string): boolean => existsSync(link) && readlinkSync(link) === file.path;
  const descriptor = readdirSync('/proc/self/fd').find((name) => isOurs(`/proc/self/fd/${name}`));
  loadLibc().call('posix_fadvise', Number(descriptor), 0, 0, POSIX_FADV_DONTNEED);
}

function withSegment(name: string, body: (made: Awaited<ReturnType<typeof segment>>) => Promise<void> | void): void {
  it(name, async () => {
    const made = await segment();
    if (made.errors.length === 0) return body(made);
    expect(made.errors[0]).toMatch(/neither ext4|cachestat|no direct I|inotify|proc\/self\/io|Cannot find module/);
    expect(made.isIntact()).toBe(false);
  });
}

/** The client reads nothing before `received`. */
async function sockets() {
  let accept: (connection: Connection) => void;
  const accepted = new Promise<Connection>((resolve) => (accept = resolve));
  const listener = await new NodeNetwork(() => undefined).listen('127.0.0.1', 0, (connection) => {
    accept(connection);
    return { onData() {}, onDrain() {}, onClose() {} };
  });
  const client = connect(listener.port, '127.0.0.1').pause();
  const [server] = await Promise.all([accepted, once(client, 'connect')]);
  await listener.close();
  return { server, received: () => (server.destroy(), buffer(client)) };
}

withSegment('a send ends when the socket is full', async ({ file, at }) => {
  const { server, received } = await sockets();
  const counts: number[] = [];
  while (counts.at(-1) !== 0 && counts.at(-1) !== null)
    counts.push(await file.pages.send(server.sink, at, DATA.length));
  expect(counts[0]).toBeGreaterThan(0);
  expect(counts.at(-1)).toBe(0);
  expect((await received()).equals(Buffer.concat(counts.map((count) => DATA.subarray(0, count))))).toBe(true);
});

withSegment('a send during a write reaches an open socket, and no closed one', async ({ file, at }) => {
  const [open, closed] = [await sockets(), await sockets()];
  await closed.received();
  const writing = file.write([DATA], at + DATA.length);
  const sends = [open, closed].map(({ server }) => file.pages.send(server.sink, at, 1000));
  expect(await Promise.all(sends)).toEqual([1000, null]);
  await writing;
  expect(await open.received()).toEqual(DATA.subarray(0, 1000));
});

withSegment('a closed socket gets nothing, nor does the next one', async ({ file, at }) => {
  const { server, received } = await sockets();
  await received();
  const next = await sockets();
  expect(await file.pages.send(server.sink, at, DATA.length)).toBeNull();
  expect(await next.received()).toHaveLength(0);
});

withSegment('a truncation does not change bytes that wait in a socket', async ({ file, at, isIntact }) => {
  const { server, received } = await sockets();
  const sent = await file.pages.send(server.sink, at, DATA.length);
  await file.truncate(at + 100);
  await file.write([DATA], at + 100);
  expect(isIntact()).toBe(false);
  expect((await received()).equals(DATA.subarray(0, sent))).toBe(true);
  const kept = Buffer.alloc(100);
  await file.read(kept, at);
  expect(kept).toEqual(DATA.subarray(0, 100));
});

withSegment('a write through another descriptor is noticed', ({ file, at, isIntact }) => {
  const other = openSync(file.path, 'r+');
  writeSync(other, 'x', at);
  expect(isIntact()).toBe(false);
  closeSync(other);
});

withSegment('evicted pages stay suspect after they were read back', async ({ file, at, isIntact }) => {
  await file.write([DATA], at + DATA.length);
  await evict(file);
  expect(isIntact()).toBe(false);
  await file.read(Buffer.alloc(DATA.length), at);
  expect(isIntact()).toBe(false);
  // The kernel has read ahead.
  expect(file.pages.areIntact(at + DATA.length, 4096)).toBe(false);
});

withSegment('a truncation by path is noticed, also after the next append', async ({ file, at, isIntact }) => {
  expect(loadLibc().call('truncate', Buffer.from(`${file.path}\0`), at + DATA.length - 100)).toBe(0);
  expect(isIntact()).toBe(false);
  await file.write([DATA], at + DATA.length);
  expect(isIntact()).toBe(false);
});

withSegment('a scrub leaves the segment intact, and hides no other open', async ({ disk, file, at, isIntact }) => {
  const scrub = async (): Promise<void> => {
    const reader = await disk.open(file.path, 'read');
    const bytes = Buffer.alloc(DATA.length);
    await reader.read(bytes, at, true);
    await reader.close();
    expect(bytes.equals(DATA)).toBe(true);
  };
  await Promise.all([scrub(), scrub()]);
  expect(isIntact()).toBe(true);
  const other = openSync(file.path, 'r');
  await scrub();
  expect(isIntact()).toBe(false);
  closeSync(other);
});

withSegment('a scrub sees that an open segment was removed or replaced', async ({ disk, file }) => {
  rmSync(file.path);
  await expect(disk.open(file.path, 'read')).rejects.toMatchObject({ kind: 'missing' });
  writeFileSync(file.path, 'new');
  expect(await disk.readFile(file.path)).toHaveLength(3);
});

withSegment('a file without direct I/O is never sent', async () => {
  const hasDirectIo = vi.spyOn(LinuxPageCache.prototype, 'hasDirectIo').mockReturnValue(false);
  onTestFinished(() => hasDirectIo.mockRestore());
  const { errors, isIntact } = await segment();
  expect([errors, isIntact()]).toEqual([[expect.stringContaining('data=journal')], false]);
});

it('blames the kernel version only if it is too old', () => {
  for (const old of ['5.15.0-91-generic', '6.4.16']) expect(cachestatFailure(old)).toContain('needs Linux 6.5');
  for (const recent of ['6.5-rc1', '6.12.3', '7.0.0']) expect(cachestatFailure(recent)).toContain('seccomp');
});

withSegment('cached bytes are read at once, and are then no longer sent unchecked', ({ file, at, isIntact }) => {
  expect(file.readIfCached(at + 100, 4096).equals(DATA.subarray(100, 4196))).toBe(true);
  expect(isIntact()).toBe(false);
  expect(file.readIfCached(at + DATA.length - 100, 4096)).toBeNull();
});

withSegment('reads leave the thread pool again after a transient failure', async ({ file: { path }, at }) => {
  let now = 0;
  const disk = new SendfileDisk({ now: () => now }, null);
  const [file, closed] = [await disk.open(path, 'write'), await disk.open(path, 'write')];
  onTestFinished(() => file.close());
  // The first probe of the page cache fails with EBADF.
  await closed.close();
  expect([closed.readIfCached(at, 16), file.readIfCached(at, 16)]).toEqual([null, null]);
  now += 10_000;
  expect(file.readIfCached(at, 16)?.equals(DATA.subarray(0, 16))).toBe(true);
});

withSegment('evicted bytes are not read at once', async ({ file, at }) => {
  await evict(file);
  expect(file.readIfCached(at, 4096)).toBeNull();
});

withSegment('nothing is read at once during a large write', async ({ file, at }) => {
  const writing = file.write([DATA], at + DATA.length);
  const wasRead = file.readIfCached(at, 4096) !== null;
  await writing;
  expect([wasRead, file.readIfCached(at, 4096) !== null]).toEqual([false, true]);
});
