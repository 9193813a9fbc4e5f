/** `--html` of `chaos run` and `chaos replay`: runs one campaign with a recorder and writes its timeline. */
import { appendFileSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { inWords } from '../checkers/index.ts';
import { pageOf, sizesPage } from '../report/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import { playSeed } from '../seed.ts';
import type { SeedOptions, SeedResult } from '../seed.ts';
import { buildId } from './build-id.ts';
import { UsageError } from './options.ts';

/** Call before anything runs, so that a misspelt path costs no waiting. */
export function needsWritable(path: string): void {
  try {
    const existed = existsSync(path);
    appendFileSync(path, '');
    if (!existed) rmSync(path);
  } catch (error) {
    throw new UsageError(`${path} cannot be written: ${error instanceof Error ? error.message : String(error)}`, {
      cause: error,
    });
  }
}

export async function drawCampaign(path: string, options: SeedOptions): Promise<SeedResult> {
  const recorders: NodeRecorder[] = [];
  const result = await playSeed({ ...options, onRecorder: (recorder) => void recorders.push(recorder) });
  const notes = [
    `build ${buildId()}, profile ${result.shape.profile}, trace ${result.hash}; times are virtual`,
    result.failure === null ? 'nothing failed' : inWords(result.failure.invariant),
  ];
  for (const recorder of recorders) {
    writeFileSync(path, pageOf(recorder.picture(result, `Flotilla, seed ${options.seed}`, notes)));
    process.stderr.write(`wrote the timeline to ${path}; open it in a browser\n`);
  }
  if (result.sizes !== undefined) {
    writeFileSync(
      path,
      sizesPage(`Flotilla, seed ${options.seed}`, [...notes, result.failure?.text ?? ''], result.sizes),
    );
    process.stderr.write(`wrote the sizes to ${path}; open it in a browser\n`);
  }
  return result;
}
