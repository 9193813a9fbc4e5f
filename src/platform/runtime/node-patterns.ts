/**
 * The real `TopicPatterns`: re2js, a port of RE2 to JavaScript, loaded with the first expression (its 260 KB are nothing for the
 * start). A process that has no file handle left cannot load it: who asks waits until it can.
 */
import type { TopicPatterns } from '../ports/index.ts';
import { compilePattern } from '../pattern/index.ts';
import { loadModule } from './load-module.ts';

type Engine = Parameters<typeof compilePattern>[0];

const AGAIN_MS = 500;

async function importEngine(): Promise<Engine> {
  return (await import('re2js')).RE2JS;
}

export class NodePatterns implements TopicPatterns {
  readonly #load: () => Promise<Engine>;
  readonly #againMs: number;

  /** @param againMs pause between two attempts to load it, in milliseconds */
  constructor(load: () => Promise<Engine> = importEngine, againMs = AGAIN_MS) {
    this.#load = load;
    this.#againMs = againMs;
  }

  async compile(pattern: string): Promise<((name: string) => boolean) | null> {
    return compilePattern(await loadModule(this.#load, this.#againMs), pattern);
  }
}
