/** The real `CronPort`: croner, loaded when the node first leads a schedule with a cron expression. */
import type { CronCompiler, CronPort } from '../ports/index.ts';
import { cronCompiler } from './compile-cron.ts';
import { loadModule } from './load-module.ts';

export class NodeCron implements CronPort {
  #compiler: Promise<CronCompiler> | null = null;

  load(): Promise<CronCompiler> {
    return (this.#compiler ??= loadModule(() => import('croner')).then(cronCompiler));
  }
}
