// Usage: node count.js STEP... -- FAILED_STEP...
// Prints "N passed, N failed" and exits with 1 if anything failed. The tests are counted from the
// summary lines that vitest wrote to the steps' logs. Every step also counts as one.
import { existsSync, readFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";

const args = process.argv.slice(2);
const steps = args.slice(0, args.indexOf("--"));
const failedSteps = args.slice(args.indexOf("--") + 1);

const totals = { passed: steps.length - failedSteps.length, failed: failedSteps.length };
for (const path of [".ci/test.log", ".ci/long.log"].filter((each) => existsSync(each))) {
  const log = stripVTControlCharacters(readFileSync(path, "utf8"));
  for (const [summary] of log.matchAll(/ Tests {2}\d+ .*/g)) {
    for (const [, count, result] of summary.matchAll(/(\d+) (passed|failed)/g)) {
      totals[result] += Number(count);
    }
  }
}
console.log(`${totals.passed} passed, ${totals.failed} failed`);
process.exitCode = totals.failed > 0 ? 1 : 0;
