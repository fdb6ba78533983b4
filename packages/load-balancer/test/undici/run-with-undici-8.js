// Runs the quick tests that match the arguments, with undici 8 in place of 7. Needs Node 22.19.
import { startVitest } from "vitest/node";

await startVitest(
  "test",
  process.argv.slice(2),
  { run: true, mode: "quick" },
  { resolve: { alias: [{ find: /^undici$/, replacement: "undici-8" }] } },
);
