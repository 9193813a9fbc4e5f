/** The directory store of a node, on the real file system. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { listPages } from '../../../src/platform/ports/index.ts';
import type { ListCall, ObjectStore } from '../../../src/platform/ports/index.ts';
import { DirectoryStore } from '../../../src/platform/runtime/stores/directory-store.ts';

const base = mkdtempSync(join(tmpdir(), 'flotilla-store-'));
afterAll(() => rmSync(base, { recursive: true }));

const storeAt = (root: string): ObjectStore => new DirectoryStore(root, { threads: 1, cleansUp: true });

function storeWith(keys: readonly string[]): ObjectStore {
  const root = mkdtempSync(join(base, 'root-'));
  for (const key of keys) {
    mkdirSync(dirname(join(root, key)), { recursive: true });
    writeFileSync(join(root, key), 'abc');
  }
  return storeAt(root);
}

async function pagesOf(store: ObjectStore, folder: string, call?: ListCall): Promise<string[][]> {
  const pages: string[][] = [];
  for await (const { objects, folders } of listPages(store, folder, call))
    pages.push([...objects.map(({ key }) => key), ...folders.map((each) => `${each}/`)]);
  return pages;
}

it('never creates its root, and does not take a missing one for an empty one', async () => {
  const store = storeAt(join(base, 'unmounted'));
  const calls = [
    store.put('a/b', Buffer.alloc(1)),
    store.get('a/b', { bytesMax: 1 }),
    store.list('a'),
    store.delete('a/b'),
  ];
  const failure = { kind: 'failed', next: 'create or mount the directory' };
  await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject(failure)));
  expect(existsSync(store.location)).toBe(false);
});

it('refuses an object that would leave too little space', async () => {
  const store = storeWith([]);
  await store.put('a/b', Buffer.alloc(1), { leavesBytes: 1 });
  await expect(store.put('a/c', Buffer.alloc(1), { leavesBytes: 2 ** 60 })).rejects.toThrow(/only \d+ bytes are free/);
  expect(await pagesOf(store, 'a')).toEqual([['a/b']]);
});

it('tells a missing object from one that is too large', async () => {
  const store = storeWith(['a/b']);
  await expect(store.get('a/c', { bytesMax: 3 })).rejects.toMatchObject({ kind: 'missing' });
  await expect(store.get('a/b', { bytesMax: 2 })).rejects.toMatchObject({ kind: 'too-large' });
  expect(String(await store.get('a/b', { bytesMax: 3 }))).toBe('abc');
});

it('lists page by page, one level, or from a key', async () => {
  const many = Array.from({ length: 1100 }, (_, at) => `t/1/${1000 + at}`);
  const store = storeWith(['t/0/a', ...many, 't/1-x', 't/10/a', 'u']);
  const pages = await pagesOf(store, 't');
  expect(pages.map(({ length }) => length)).toEqual([1000, 103]);
  expect(pages.flat()).toEqual(['t/0/a', ...many, 't/1-x', 't/10/a']);
  expect(await pagesOf(store, '', { shallow: true })).toEqual([['u', 't/']]);
  expect(await pagesOf(store, 't/', { after: 't/1/2098' })).toEqual([['t/1/2099', 't/10/a']]);
});

it('removes empty folders and old temporary files, and writes into a folder that another node removed', async () => {
  const [old, recent] = ['a', 'b'].map((digit) => digit.repeat(32));
  const store = storeWith([`tmp/${old}`, `tmp/${recent}`]);
  utimesSync(join(store.location, `tmp/${old}`), 0, 0);
  await store.put('t/0/a', Buffer.from('one'));
  await storeAt(store.location).delete('t/0/a');
  expect(readdirSync(store.location, { recursive: true })).toEqual(['tmp', join('tmp', recent ?? '')]);
  await store.put('t/0/b', Buffer.from('two'));
  expect(await pagesOf(store, 't')).toEqual([['t/0/b']]);
});

// Opening a named pipe blocks like a dead mount.
if (process.platform !== 'win32')
  it('leaves the thread pool usable while its reads hang', async () => {
    const store = storeWith(['a']);
    const pipe = join(store.location, 'pipe');
    execFileSync('mkfifo', [pipe]);
    for (let read = 0; read < 6; read++)
      await expect(store.get('pipe', { bytesMax: 1, timeoutMs: 10 })).rejects.toMatchObject({ kind: 'unreachable' });
    expect((await stat(pipe)).isFIFO()).toBe(true);
    const writer = await open(pipe, 'r+');
    expect(String(await store.get('a', { bytesMax: 3 }))).toBe('abc');
    await writer.close();
  });
