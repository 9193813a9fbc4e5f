/** The simulated `CronPort`: the real library, loaded from the start, because a simulated node cannot wait for an import. */
import * as croner from 'croner';
import type { CronCompiler, CronPort } from '../../src/platform/ports/index.ts';
import { cronCompiler } from '../../src/platform/runtime/compile-cron.ts';

export class SimCron implements CronPort {
  readonly #compiler = cronCompiler(croner);

  load(): Promise<CronCompiler> {
    return Promise.resolve(this.#compiler);
  }
}
