/**
 * Executes a page of the manual as a reader would. A code block with a file name is saved under that name. In a `console` block,
 * each `$` line is run, and the lines after it must appear in its output. `…` stands for any text, and `^C` interrupts the command.
 * Port numbers are replaced. `npx` costs several times the CPU of a command, so only its first use on a page and
 * interrupted commands go through it.
 *
 * Pages that start no cluster share one and run at the same time, so give their topics and files distinct names.
 * The clusters, operations, rescue, scaling, security and TLS pages run together. Add their new blocks to `operator-pages.ts`.
 */
import { spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../e2e/deadline.ts';

const TIMEOUT_MS = 150_000;
/** The reader repeats these until they show what the page shows. */
const QUERIES = /flotilla (cluster status|explain cluster|dlq show|message find|topic describe events)/;
/** From a protocol's usual port to its distance from another base port. */
const PROTOCOL_OFFSETS = { 5672: 300, 8081: 400 };
/** Where the members of an embedded log listen. */
const LIBRARY_OFFSET = 600;
const QUORUM_ROW = /^ +\d+ +(leader|follower|prospective|candidate) +(\d+) /gm;

export function stepsOf(page) {
  return [...page.matchAll(/^( *)```(\w+)(?: (\S+))?\n(.*?)^\1```$/gms)].flatMap(
    ([, indent, language, file, block]) => {
      const text = block.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
      if (file !== undefined) return [{ file, text }];
      if (language !== 'console') return [];
      const commands = text.replaceAll('\\\n', '').split(/^\$ /m).slice(1);
      return commands.map((each) => each.trimEnd().split('\n')).map(([command, ...lines]) => ({ command, lines }));
    },
  );
}

function patternOf(lines) {
  const escaped = (text) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const shown = lines.filter((line) => line !== '…' && line !== '^C');
  return new RegExp(shown.map((line) => `^${escaped(line).replaceAll('…', '.*')}$`).join('[^]*?'), 'm');
}

/** Stands in for a page's quorum table, whose node ids vary: in one frame, a leader has a higher term than a node that is cut off. */
const NEW_TERM = {
  toString: () => 'a leader in a higher term than a prospective node',
  test: (output) =>
    output.split('NODE').some((frame) => {
      const terms = Object.fromEntries([...frame.matchAll(QUORUM_ROW)].map(([, role, term]) => [role, Number(term)]));
      return terms.leader > terms.prospective;
    }),
};

export class Reader {
  running = [];
  hasUsedNpx = false;

  constructor(folder, basePort) {
    this.folder = folder;
    this.basePort = basePort;
  }

  withoutNpx(command) {
    if (!this.hasUsedNpx) {
      this.hasUsedNpx = command.includes('npx flotilla');
      return command;
    }
    const isCheckout = existsSync(join(this.folder, 'dist/bin'));
    return command.replace('npx flotilla', isCheckout ? 'dist/bin/flotilla.js' : 'flotilla');
  }

  withPorts(text) {
    return text
      .replaceAll(/127\.0\.0\.1:(909[2-4]|964[4-6])/g, (_, port) => `127.0.0.1:${Number(port) - 9092 + this.basePort}`)
      .replaceAll(/127\.0\.0\.1:(5672|8081)/g, (_, port) => `127.0.0.1:${PROTOCOL_OFFSETS[port] + this.basePort}`)
      .replaceAll(
        /127\.0\.0\.1:700([1-3])/g,
        (_, node) => `127.0.0.1:${LIBRARY_OFFSET + Number(node) - 1 + this.basePort}`,
      )
      .replace(/^npm start(?: --(?= ))?/, `npm start -- --base-port ${this.basePort}`)
      .replace(/^(npx )?flotilla up/, `$& --base-port ${this.basePort}`);
  }

  start(command) {
    const kept = Object.entries(process.env).filter(([name]) => !/^(npm_|FLOTILLA_|VITEST|NODE_OPTIONS)/i.test(name));
    const env = {
      ...Object.fromEntries(kept),
      PATH: `${join(this.folder, 'node_modules/.bin')}:${process.env.PATH}`,
      npm_config_offline: 'true',
      XDG_CONFIG_HOME: join(this.folder, '.config'),
      FLOTILLA_HOME: join(this.folder, '.flotilla'),
    };
    const child = spawn('bash', ['-c', command], {
      cwd: this.folder,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const run = { child, output: '', ended: new Promise((resolve) => child.on('close', resolve)) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (run.output += text));
    this.running.push(run);
    return run;
  }

  async interrupt({ child, ended }) {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGINT');
    await ended;
  }

  async see(command, run, pattern) {
    await until(command, TIMEOUT_MS, () => pattern.test(run.output) || run.child.exitCode !== null);
    if (!pattern.test(run.output)) throw new Error(`${command} did not print ${pattern}:\n${run.output}`);
  }

  async finish(command, pattern, isQuery) {
    const run = this.start(this.withoutNpx(command));
    const code = await run.ended;
    // A replay that shows its bug exits with 1.
    const expected = command.includes('chaos replay') ? 1 : 0;
    if (pattern.test(run.output) && (code === expected || isQuery)) return true;
    throw new Error(`${command} exited with ${code}, expected to print ${pattern}:\n${run.output}`);
  }

  async follow({ file, text, command: written, lines }) {
    if (file !== undefined) return writeFileSync(join(this.folder, file), this.withPorts(text));
    const command = this.withPorts(written);
    const pattern = patternOf(lines.map((line) => this.withPorts(line)));
    if (written.startsWith('npm start')) return this.see(command, this.start(command), /^console /m);
    if (QUERIES.test(command)) return until(command, TIMEOUT_MS, () => this.finish(command, pattern, true));
    if (lines.at(-1) !== '^C') return this.finish(command, pattern, false);
    const run = this.start(command);
    await this.see(command, run, command.includes('quorum --watch') ? NEW_TERM : pattern);
    return this.interrupt(run);
  }

  /** Runs `body`, and leaves no process behind. */
  async session(body) {
    try {
      await body();
    } catch (error) {
      // Pages that share the cluster fail too once it is down, and may do so sooner or hang.
      console.error(error);
      await this.start('npx flotilla down').ended;
      throw error;
    } finally {
      await Promise.all(this.running.map((run) => this.interrupt(run)));
    }
  }
}

/** Returns the commands that it ran and the files that it saved. */
export async function followPage(page, folder, basePort) {
  const reader = new Reader(folder, basePort);
  const steps = stepsOf(page);
  await reader.session(async () => {
    for (const step of steps) await reader.follow(step);
  });
  return steps.map(({ file, command }) => file ?? command);
}
