import type { Reporter, TestModule } from "vitest/node";

/** The start of the reason for a skip that no installation could avoid. */
const ALLOWED_REASON = "not applicable";

/** Fails a run that skipped a test, so that a missing server cannot pass in CI. */
export class NoSkipsReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    // A failed hook skips its tests, and is reported already.
    for (const module of modules.filter((each) => each.ok())) {
      for (const test of module.children.allTests()) {
        const result = test.result();
        if (result.state !== "skipped" || result.note?.startsWith(ALLOWED_REASON)) continue;
        const reason = result.note === undefined ? "" : ` (${result.note})`;
        process.stderr.write(
          `Skipped, which QUORATE_NO_SKIPS forbids: ${module.relativeModuleId} > ${test.fullName}${reason}\n`,
        );
        process.exitCode = 1;
      }
    }
  }
}
