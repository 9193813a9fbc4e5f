/** A cluster with one machine in each namespace, on the default ports and with the shipped timeouts. */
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
  /** By worker. `id` is its machine. */
  readonly #reports = new Map<number, { readonly id: number; readonly report: NodeReport }>();

  constructor(namespaces: Namespaces, nodes: number, workers: number) {
    this.#directory = namespaces.directory;
    this.nodes = Array.from({ length: nodes }, (_, index) => {
      const [number, host] = [index + 1, hostOf(index + 1)];
      const own = { 'node.id': number, 'data.dir': join(this.#directory, 'data', host), host: addressOf(host) };
      return new NodeProcess({
        number,
        launcher: namespaces.launcher(host),
        program: nodePrograms().power,
        parameters: () => settingFlags({ ...SETTINGS, ...own, workers }),
        environment: () => ({ [START_VARIABLE]: JSON.stringify(START) }),
        handles: () => null,
        logFile: join(this.#directory, 'logs', `${host}.log`),
        onReport: (report) =>
          void (report.node !== undefined && this.#reports.set(report.node, { id: number, report })),
        onWorkerExit: (how) => void this.exits.push(`a worker of node ${number} exited with ${how}: see its log`),
        onEnd: ({ asked, code, signal, refusal }) => {
          for (const [worker, { id }] of this.#reports) if (id === number) this.#reports.delete(worker);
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
    return mergeReports([...this.#reports.values()]);
  }

  /** Replaces the ids of workers with those of their machines. */
  byMachine(text: string): string {
    return text.replaceAll(/\d+/g, (id) => String(this.#reports.get(Number(id))?.id ?? id));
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
