/** One node of `up --chaos` as the fault controller sees it: its process, its IPC channel and its power supply. */
import type { ChildProcess } from 'node:child_process';
import { endChild } from '../../../src/platform/runtime/index.ts';
import type { FromNode, NodeReport, ToNode } from '../node-messages.ts';
import type { NodePower } from '../node-power.ts';

export type NodeState = 'starting' | 'running' | 'paused' | 'down';

export interface NodeEvents {
  readonly onMessage: (message: FromNode) => void;
  readonly onExit: (how: string) => void;
}

export class ControlledNode {
  readonly id: number;
  readonly power: NodePower;
  readonly #events: NodeEvents;
  readonly #calls = new Map<number, (view: NodeReport | null) => void>();
  #nextCall = 0;
  #child: ChildProcess | null = null;
  #exited: Promise<void> = Promise.resolve();
  #isReady = false;
  #isPaused = false;

  constructor(id: number, power: NodePower, events: NodeEvents) {
    this.id = id;
    this.power = power;
    this.#events = events;
  }

  get state(): NodeState {
    if (this.#child === null) return 'down';
    return this.#isPaused ? 'paused' : this.#isReady ? 'running' : 'starting';
  }

  /** It has a process that is not paused. */
  get responds(): boolean {
    return this.#child !== null && !this.#isPaused;
  }

  attach(child: ChildProcess): void {
    this.#child = child;
    this.#isReady = false;
    child.on('message', (message: FromNode) => {
      if (this.#child !== child) return;
      if (message.kind === 'ready') this.#isReady = true;
      if (message.kind === 'view') this.#calls.get(message.call)?.(message.view);
      else this.#events.onMessage(message);
    });
    this.#exited = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        this.#child = null;
        this.#isPaused = false;
        this.#abandonCalls();
        this.#events.onExit(signal ?? `code ${code}`);
        resolve();
      });
    });
  }

  send(message: ToNode): void {
    if (this.#child?.connected === true) this.#child.send(message, () => undefined);
  }

  /** Null if the node is paused, down or too slow. An answer also shows that it has applied all earlier messages. */
  inspect(topics: readonly string[] | null, timeoutMs: number): Promise<NodeReport | null> {
    if (!this.responds) return Promise.resolve(null);
    const call = (this.#nextCall += 1);
    return new Promise((resolve) => {
      const settle = (view: NodeReport | null): void => {
        clearTimeout(timer);
        this.#calls.delete(call);
        resolve(view);
      };
      const timer = setTimeout(() => settle(null), timeoutMs);
      this.#calls.set(call, settle);
      this.send({ kind: 'inspect', call, topics });
    });
  }

  pause(): void {
    if (this.#child?.kill('SIGSTOP') === true) this.#isPaused = true;
    this.#abandonCalls();
  }

  resume(): void {
    this.#isPaused = false;
    if (process.platform !== 'win32') this.#child?.kill('SIGCONT');
  }

  /** Resolves when the process has exited. */
  end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    if (this.#child !== null) endChild(this.#child, signal);
    if (signal === 'SIGTERM') this.#isPaused = false;
    return this.#exited;
  }

  #abandonCalls(): void {
    for (const settle of [...this.#calls.values()]) settle(null);
  }
}
