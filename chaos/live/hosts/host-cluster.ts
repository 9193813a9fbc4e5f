/** A cluster with one node in each namespace, on the default ports and with the shipped timeouts. */
import { execFile } from 'node:child_process';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { mergeReports } from '../controller/leadership.ts';
import type { Leadership } from '../controller/leadership.ts';
import { START_VARIABLE } from '../node-messages.ts';
import type { NodeReport, NodeStart, ToNode } from '../node-messages.ts';
import { NodeProcess, withoutOurs } from '../node-process.ts';
import { flotillaProgram, nodePrograms, settingFlags } from '../node-program.ts';
import { addressOf, hostOf } from './namespaces.ts';
import type { Namespaces } from './namespaces.ts';

export const KAFKA_PORT = 9092;
export const PEER_PORT = 9192;

const VOTERS = [1, 2, 3];
const START: NodeStart = { records: { path: devNull, bytesMax: 0 }, boot: null };
const SETTINGS = {
  voters: VOTERS.map((node) => `${node}@${addressOf(hostOf(node))}:${PEER_PORT}`).join(),
  protocols: 'amqp',
  'amqp.guest.loopback.only': false,
  // Retention must run while a clock is wrong.
  'log.retention.check.interval.ms': 2000,
};

export class HostCluster {
  readonly nodes: readonly NodeProcess[];
  /** Describes each node that exited by itself. */
  readonly exits: string[] = [];
  readonly #directory: string;
  readonly #reports = new Map<number, NodeReport>();

  constructor(namespaces: Namespaces, nodes: number) {
    this.#directory = namespaces.directory;
    this.nodes = Array.from({ length: nodes }, (_, index) => {
      const [number, host] = [index + 1, hostOf(index + 1)];
      const own = { 'node.id': number, 'data.dir': join(this.#directory, 'data', host), host: addressOf(host) };
      return new NodeProcess({
        number,
        launcher: namespaces.launcher(host),
        program: nodePrograms().power,
        parameters: () => settingFlags({ ...SETTINGS, ...own }),
        environment: () => ({ [START_VARIABLE]: JSON.stringify(START) }),
        handles: () => null,
        logFile: join(this.#directory, 'logs', `${host}.log`),
        onReport: (report) => void this.#reports.set(number, report),
        onEnd: ({ asked, code, signal, refusal }) => {
          this.#reports.delete(number);
          if (!asked)
            this.exits.push(`node ${number} exited with ${signal ?? `code ${code}`}: ${refusal ?? 'see its log'}`);
        },
      });
    });
  }

  send(node: number, message: ToNode): void {
    this.nodes[node - 1]?.send(message);
  }

  /** Returns what the nodes last reported, and asks them again. */
  pollLeadership(): Leadership {
    for (const { number } of this.nodes) this.send(number, { kind: 'inspect', call: 0, topics: null });
    return mergeReports([...this.#reports].map(([id, report]) => ({ id, report })));
  }

  /** The verdict and reasons of `flotilla cluster status`, or its error. */
  status(node: number): Promise<readonly string[]> {
    const args = [
      flotillaProgram(),
      'cluster',
      'status',
      '-o',
      'json',
      '-b',
      `${addressOf(hostOf(node))}:${KAFKA_PORT}`,
    ];
    // Keeps the user's connection profiles out.
    const env = { ...withoutOurs(process.env), FLOTILLA_HOME: this.#directory };
    return new Promise((resolve) => {
      execFile(process.execPath, args, { cwd: this.#directory, env }, (_error, stdout, stderr) => {
        const { verdict, reasons = [] } = JSON.parse(stdout || '{}') as { verdict?: string; reasons?: string[] };
        resolve([verdict ?? stderr.trim(), ...reasons]);
      });
    });
  }

  async kill(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
  }
}
