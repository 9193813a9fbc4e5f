/** Any step of a rescue can end it with a message for the operator. `orRefused` turns that, or a disk's error, into a result. */
import { DiskError } from '../../../storage/index.ts';
import type { StartRefused } from '../start-node.ts';

export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly next: string;
  readonly exitCode: StartRefused['exitCode'];

  constructor(message: string, next: string, exitCode: StartRefused['exitCode'] = 65) {
    super(message);
    this.next = next;
    this.exitCode = exitCode;
  }
}

export async function orRefused<Result>(work: Promise<Result>): Promise<Result | StartRefused> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof Refusal)
      return { kind: 'refused', exitCode: error.exitCode, message: error.message, next: error.next };
    if (!(error instanceof DiskError)) throw error;
    const next = 'check the permissions and the free disk space, and repeat the command';
    return { kind: 'refused', exitCode: 78, message: `${error.path}: ${error.message}`, next };
  }
}
