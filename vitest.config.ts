import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/**
 * For the whole workspace, and for one package when vitest runs in its directory.
 *
 * By default, other packages are imported from their sources, so a test needs no build. The scripts
 * that turbo runs pass `--mode built`: they import the build output, which needs no transformation.
 */
export default defineConfig(({ mode }) => ({
  ...(mode !== "built" && { ssr: { resolve: { conditions: ["@quorate/source"] } } }),
  test: {
    server: {
      deps: {
        external: [/\/packages\/[^/]+\/dist\//],
        // It imports users' modules, which must get the same copy of the package as the test.
        inline: [/\/packages\/runtime\/dist\/command-line\.js$/],
      },
    },
    isolate: false,
    pool: "threads",
    // Every core: the default leaves one out, which is half of a small machine.
    maxWorkers: "100%",
    include: ["test/**/*.test.ts", "{packages,tools,e2e}/*/test/**/*.test.ts"],
    exclude: ["**/node_modules/**", "**/dist/**"],
    setupFiles: [fileURLToPath(new URL("vitest.setup.ts", import.meta.url))],
    tags: [
      { name: "long", description: "Takes seconds: not in `pnpm test`, but in `pnpm test:long`." },
    ],
    // A test that asserts nothing fails, whatever helpers its assertions are in.
    expect: { requireAssertions: true },
    // These catch hangs. They are generous because a busy machine is slow.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // Concurrent tests start processes, and two of them saturate a small machine.
    maxConcurrency: 2,
  },
}));
