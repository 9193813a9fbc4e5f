/** Loads a library on first use. A process that has no file handle left cannot, so the caller waits until it can. */
import { setTimeout as pause } from 'node:timers/promises';

export async function loadModule<Module>(load: () => Promise<Module>, retryMs = 500): Promise<Module> {
  for (;;) {
    try {
      return await load();
    } catch {
      await pause(retryMs, undefined, { ref: false });
    }
  }
}
