/** `pnpm test`: runs the quick tests through turbo, which also receives the arguments. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { TestSummary } from "./test-summary.ts";

const TURBO = createRequire(import.meta.url).resolve("turbo/bin/turbo");
const FLAGS = ["--continue=dependencies-successful", "--log-order=stream", "--log-prefix=task"];

process.stdout.write(`Building and testing on Node.js ${process.versions.node}\n`);
const turbo = spawn(process.execPath, [TURBO, "run", "test", ...FLAGS, ...process.argv.slice(2)], {
  stdio: ["ignore", "pipe", "pipe"],
  env: {
    // Tests also wait for sockets and disks, so one more task keeps every core busy.
    TURBO_CONCURRENCY: String(availableParallelism() + 1),
    // Every task loads tsup or vitest. This cache compiles them only once.
    NODE_COMPILE_CACHE: resolve("node_modules/.cache/node"),
    ...process.env,
    // turbo hashes this variable, so a result is not reused for another version of Node.js.
    QUORATE_TESTED_ON: `${process.platform} ${process.version}`,
  },
});
const summary = new TestSummary((line) => process.stdout.write(`${line}\n`));
for (const input of [turbo.stdout, turbo.stderr]) {
  createInterface({ input }).on("line", (line) => summary.add(line));
}
await once(turbo, "close");
summary.finish(turbo.exitCode === 0);
process.exitCode = turbo.exitCode ?? 1;
