/** One ActiveMQ Classic on free ports, with the defaults of its store, KahaDB, which syncs its journal before it confirms. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts, nodeRandom } from '../../../src/platform/runtime/index.ts';
import { javaProgram } from './java.ts';

export interface JmsServer {
  readonly name: string;
  readonly addresses: readonly string[];
  stop(): Promise<void>;
}

export async function startActiveMq(javaFlags?: readonly string[]): Promise<JmsServer> {
  const [java = '', ...args] = javaProgram('../stomp/activemq/Broker.java', 'pom.xml', javaFlags);
  const ports = (await freePorts(2, '127.0.0.1', nodeRandom())).map(String);
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-activemq-'));
  const broker = spawn(java, [...args, directory, ...ports], { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(broker, 'exit').then(() => rmSync(directory, { recursive: true }));
  const stop = (): Promise<void> => (broker.kill('SIGKILL'), exited);
  for await (const line of createInterface(broker.stdout))
    if (line === 'ready') return { name: 'ActiveMQ 6.3.3', addresses: [`127.0.0.1:${ports[1]}`], stop };
  throw new Error('ActiveMQ ended before it was ready');
}
