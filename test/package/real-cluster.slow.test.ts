/**
 * Real clusters from `flotilla/testing`, as users' tests start them: the documents' example and the one in examples/ run, what
 * cannot start says why, and nothing is left of a cluster whose program forgot it or was killed.
 */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { until } from '../e2e/deadline.ts';

const root = resolve(import.meta.dirname, '../..');

interface Ran {
  readonly code: number | string | null;
  readonly signal: string | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a module's text, which can import the built package by its name. */
function run(program: string): Promise<Ran> {
  return new Promise((done) => {
    const args = ['--input-type=module', '-e', program];
    execFile(process.execPath, args, { cwd: root, timeout: 60_000 }, (error, stdout, stderr) =>
      done({ code: error?.code ?? 0, signal: error?.signal ?? null, stdout, stderr }),
    );
  });
}

function refuses(address: string): Promise<boolean> {
  const [host = '', port = ''] = address.split(':');
  return new Promise((answer) => {
    const socket = connect({ host, port: Number(port) });
    socket.once('connect', () => {
      socket.destroy();
      answer(false);
    });
    socket.once('error', () => answer(true));
  });
}

describe('startCluster() with real nodes', () => {
  it.each(['## With a real cluster', '### Duplicate deliveries'])('the example under "%s" passes', async (heading) => {
    const section = readFileSync(join(root, 'docs/start/testing.md'), 'utf8').split(heading)[1] ?? '';
    const program = /```js\n(?<program>.*?)```/s.exec(section)?.groups?.['program'] ?? '';
    const { code, stdout, stderr } = await run(program);
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/pass 1\b/);
  });

  it('the program in examples/ finds what was acknowledged', async () => {
    const { code, stdout, stderr } = await run(readFileSync(join(root, 'examples/real-cluster.mjs'), 'utf8'));
    expect(code, stderr).toBe(0);
    expect(stdout).toContain('all acknowledged records are there');
  });

  it('rejects with the reason when it cannot start, and when a node is none of it or runs', async () => {
    const { stdout, stderr } = await run(`
      import { startCluster } from 'flotilla/testing';
      const told = (error) => console.log(error.message);
      await startCluster({ settings: { flsh: 'os' } }).catch(told);
      const cluster = await startCluster({ nodes: 1 });
      await cluster.start(1).catch(told);
      await cluster.kill(2).catch(told);
      await cluster.stop();
      await cluster.kill(1).catch(told);`);
    expect(stdout, stderr).toContain('the cluster did not start: bad configuration:');
    expect(stdout).toContain('unknown setting "flsh"; did you mean flush?');
    expect(stdout).toContain('node 1 is running\nthere is no node 2\nthe nodes are 1\nthe cluster has ended\n');
  });

  it.each([
    ['forgot it', '', { code: 0, signal: null }],
    ['was killed', `process.kill(process.pid, 'SIGKILL');`, { signal: 'SIGKILL' }],
  ])('leaves no port and no file when its program %s', async (_, end, expected) => {
    const ran = await run(`
      import { startCluster } from 'flotilla/testing';
      const cluster = await startCluster({ nodes: 3 });
      await cluster.kill(2);
      await cluster.start(2);
      console.log(JSON.stringify(cluster.nodes));
      ${end}`);
    expect(ran, ran.stderr).toMatchObject(expected);
    const nodes = JSON.parse(ran.stdout) as readonly { readonly kafka: string; readonly dataDir: string }[];
    expect(nodes).toHaveLength(3);
    await until('nothing is left', 10_000, async () => {
      const closed = await Promise.all(nodes.map(({ kafka }) => refuses(kafka)));
      return closed.every(Boolean) && nodes.every(({ dataDir }) => !existsSync(dirname(dataDir)));
    });
  });
});
