/** `--html` of `chaos run` and `chaos replay`: runs one campaign with a recorder and writes its timeline. */
import { appendFileSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { inWords } from '../checkers/index.ts';
import { plantedBug } from '../mutants/index.ts';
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
  const bug = plantedBug();
  const notes = [
    ...(bug === undefined
      ? []
      : ['The bug was planted in a copy of the code to test the checkers. Flotilla does not have it.']),
    `build ${buildId()}, profile ${result.shape.profile}, trace ${result.hash}; times are virtual`,
    result.failure === null ? 'nothing failed' : inWords(result.failure.invariant),
  ];
  const title = `Flotilla, seed ${options.seed}${bug === undefined ? '' : `, with the planted bug ${bug}`}`;
  for (const recorder of recorders) writeFileSync(path, pageOf(recorder.picture(result, title, notes)));
  if (result.sizes !== undefined)
    writeFileSync(path, sizesPage(title, [...notes, result.failure?.text ?? ''], result.sizes));
  return result;
}

export function announcePage(path: string): void {
  process.stderr.write(`wrote ${path}; open it in a browser\n`);
}
