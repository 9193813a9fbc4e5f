/** The face of the planted bugs: which there are, and the run that must catch them. */
export { packageRoot, readMutants } from './mutant.ts';
export type { Hint, Mutant } from './mutant.ts';
export { canaries, chooseMutants, mutants, sampleMutants } from './run-mutants.ts';
export { plantedBug, runPlanted } from './run-planted.ts';
export { SOURCE_SUITES } from './source-mutants.ts';
export type { SourceSuite } from './source-mutants.ts';
export { SEED_MAX_MS } from './seed-hunt.ts';
export type { Baseline, MutantResult, MutantsOptions } from './run-mutants.ts';
