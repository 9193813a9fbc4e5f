/** A thread that runs a script and exchanges messages with it. Messages are copied by the structured clone algorithm. */

export interface ThreadListener {
  onMessage(message: unknown): void;
  /** Called once, after the last message: with what the thread threw, or with an error that names its exit code. */
  onEnd(error: unknown): void;
}

export interface Thread {
  post(message: unknown): void;
  /** Also interrupts running JavaScript. */
  terminate(): void;
}

/** `script` must be valid both as CommonJS and as an ES module. It finds `data` in `workerData`. */
export type StartThread = (script: string, data: unknown, listener: ThreadListener) => Promise<Thread>;
