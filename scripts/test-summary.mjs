/**
 * A vitest reporter that writes, per project and per file, how many tests passed, failed and were skipped, as JSON to the file
 * named by `TEST_SUMMARY`: what `scripts/check.mjs` adds up. It also lists the failures. Errors outside of tests count as failures.
 */
import { writeFileSync } from 'node:fs';

export const emptySum = () => ({ files: 0, passed: 0, failed: 0, skipped: 0, milliseconds: 0 });

function add(sum, module) {
  sum.files += 1;
  sum.milliseconds += module.diagnostic().duration;
  if (module.errors().length > 0) sum.failed += 1;
  for (const test of module.children.allTests()) {
    const { state } = test.result();
    sum[state === 'passed' || state === 'failed' ? state : 'skipped'] += 1;
  }
}

function failuresOf(module) {
  const failed = [...module.children.allTests('failed')].map((test) => [test.fullName, test.result().errors[0]]);
  return [...module.errors().map((error) => ['(the file)', error]), ...failed].map(
    ([name, error]) => `${module.relativeModuleId} > ${name}: ${error?.message}`,
  );
}

/** vitest constructs what the module exports by default. */
export default class TestSummary {
  onTestRunEnd(modules, errors) {
    const projects = {};
    const files = {};
    for (const module of modules) {
      add((projects[module.project.name] ??= emptySum()), module);
      add((files[module.relativeModuleId] ??= emptySum()), module);
    }
    const path = process.env['TEST_SUMMARY'];
    const failures = [...modules.flatMap(failuresOf), ...errors.map(({ message }) => `outside of tests: ${message}`)];
    if (path !== undefined) writeFileSync(path, JSON.stringify({ projects, files, errors: errors.length, failures }));
  }
}
