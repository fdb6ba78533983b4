import { defineConfig } from "vitest/config";

/** Where `.ci/run` wants the results as JSON, too. */
const report = process.env["QUORATE_TEST_REPORT"];

export default defineConfig({
  ssr: { resolve: { conditions: ["@quorate/source"] } },
  test: {
    isolate: false,
    pool: "threads",
    // Every core: the default leaves one out, which is half of a small machine.
    maxWorkers: "100%",
    include: ["{packages,tools,e2e}/*/test/**/*.test.ts"],
    exclude: ["**/node_modules/**", "**/dist/**"],
    setupFiles: ["vitest.setup.ts"],
    reporters: report ? ["default", ["json", { outputFile: report }]] : ["default"],
    tags: [
      { name: "long", description: "Takes seconds: not in `pnpm test`, but in `pnpm test:long`." },
    ],
    // A test that asserts nothing fails, whatever helpers its assertions are in.
    expect: { requireAssertions: true },
    // For what hangs, not for what is slow: a busy machine takes its time.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // Of tests marked concurrent: they start processes, and two of those fill a small machine.
    maxConcurrency: 2,
  },
});
