import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import { NoSkipsReporter } from "./tools/test-runner/src/no-skips-reporter.ts";

/** A file `NAME.KIND.test.ts` is of that kind. All other test files are of the kind `quick`. */
const SLOW_KINDS = ["long", "drill", "rehearsal", "site", "manual"];

/**
 * For the whole workspace, and for one package, whose script names this file.
 *
 * `--mode KIND` selects the files of one kind, and imports other packages from their build, which
 * needs no transformation. Without it, any file can be named, and imports resolve to the sources.
 */
export default defineConfig(({ mode }) => {
  const isQuick = mode === "quick";
  const isSlow = SLOW_KINDS.includes(mode);
  // The tests of the site only drive a browser, so they need no build of the packages.
  const usesBuild = isQuick || (isSlow && mode !== "site");
  const files = isSlow ? `*.${mode}.test.ts` : "*.test.ts";
  return {
    ...(!usesBuild && { ssr: { resolve: { conditions: ["@quorate/source"] } } }),
    test: {
      server: {
        deps: {
          external: [/\/packages\/[^/]+\/dist\//],
          // It imports users' modules, which must get the same copy of the package as the test.
          inline: [/\/packages\/runtime\/dist\/command-line\/index\.js$/],
        },
      },
      pool: isSlow ? "forks" : "threads",
      isolate: isSlow,
      // Long tests often wait for servers, so two files share each core. A drill keeps two cores
      // busy, and for the quick tests turbo already runs a package on every core.
      maxWorkers: mode === "long" ? 2 * availableParallelism() : "50%",
      include: [`test/**/${files}`, `{packages,tools,e2e,docs}/*/test/**/${files}`],
      exclude: [
        "**/node_modules/**",
        "**/dist/**",
        ...(isQuick ? SLOW_KINDS.map((kind) => `**/*.${kind}.test.ts`) : []),
      ],
      setupFiles: [
        "vitest.setup.ts",
        ...(process.env["QUORATE_STALLS"] ? ["tools/test-runner/src/stalls.ts"] : []),
        ...(process.env["QUORATE_INSTRUMENT"]
          ? ["packages/opentelemetry/test/instrument-all.ts"]
          : []),
      ].map((file) => fileURLToPath(new URL(file, import.meta.url))),
      reporters: [
        isQuick ? "minimal" : "default",
        ...(process.env["QUORATE_NO_SKIPS"] ? [new NoSkipsReporter()] : []),
      ],
      slowTestThreshold: 20_000,
      expect: {
        // A test that asserts nothing fails, whatever helpers its assertions are in.
        requireAssertions: true,
        poll: { timeout: 60_000 },
      },
      // These catch hangs. They are generous because a busy machine is slow.
      testTimeout: 120_000,
      hookTimeout: 120_000,
      // Concurrent tests start processes, and two of them saturate a small machine.
      maxConcurrency: 2,
    },
  };
});
