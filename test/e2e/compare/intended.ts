/**
 * The changes that are worse by a measure and were made on purpose. Each quotes its upgrade step in CHANGELOG.md,
 * and applies only between a baseline that lacks the line and a build that has it.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Finding } from './judge.ts';
import type { Program } from './programs.ts';

export interface IntendedChange {
  readonly upgradeNote: string;
  readonly measures: readonly Finding['measure'][];
  readonly appliesTo: (program: Program) => boolean;
}

export const INTENDED_CHANGES: readonly IntendedChange[] = [
  {
    upgradeNote: 'A close or a crash no longer dead-letters a message that had company',
    measures: ['handlersAtOnce', 'waitMs', 'doneMs'],
    // Only a worker can say that a deploy has interrupted its jobs.
    appliesTo: (program) =>
      program.kind === 'queue' &&
      (program.failures === 'crash' ||
        program.lifecycle === 'killed' ||
        (program.lifecycle === 'deployed' && program.protocol !== 'worker' && program.jobMs > program.periodMs)),
  },
  {
    upgradeNote: 'node no longer refuses the sends of connected clients, so they wait longer',
    measures: ['doneMs'],
    // A producer that was refused connected again, and so went ahead of those that had waited.
    appliesTo: (program) => program.kind === 'stream' && program.neighbours > 0 && program.timeoutMs < 30_000,
  },
];

/** Up to 0.8.0, the upgrade steps are in the second file. */
export const upgradeNotesOf = (build: string): string =>
  ['CHANGELOG.md', 'docs/operate/upgrades.md'].map((path) => readFileSync(join(build, path), 'utf8')).join('');

export function changesBetween(baselineNotes: string, buildNotes: string): readonly IntendedChange[] {
  return INTENDED_CHANGES.filter(
    ({ upgradeNote }) => buildNotes.includes(upgradeNote) && !baselineNotes.includes(upgradeNote),
  );
}
