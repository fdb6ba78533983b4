import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { BUNDLE_FLAGS, withBundle } from "./bundle.ts";
import type { Mutant } from "./mutants/mutant.ts";
import type { Passed, SeedMessage, SeedRange } from "./seed-process.ts";
import { REPOSITORY } from "./target-files.ts";

/** Wall-clock deadline for one seed. Long enough for the lowest priority on a busy machine. */
const SEED_DEADLINE_MS = 900_000;
/** The same for a mutant that is declared to hang. */
const HANGING_SEED_DEADLINE_MS = 20_000;
const SEED_PROCESS = join(import.meta.dirname, "seed-process.ts");

/** Either all seeds passed, or the first one that did not. A crash is a failure. */
export type Outcome =
  | Passed
  | { readonly kind: "failed" | "timeout"; readonly seed: number; readonly reason: string };

/**
 * Bundles a target with the code under test, and runs seeds in a child process until one fails.
 *
 * @throws {Error} The target cannot be loaded, the mutant does not match the source, `signal` has
 * aborted, or someone asked the process to stop.
 */
export async function runSeeds(
  targetFile: string,
  seeds: SeedRange,
  mutant?: Mutant,
  signal?: AbortSignal,
): Promise<Outcome> {
  signal?.throwIfAborted();
  const main = [
    `import target from ${JSON.stringify(targetFile)};`,
    `import { runInChild } from ${JSON.stringify(SEED_PROCESS)};`,
    "await runInChild(target);",
  ];
  const deadlineMs = mutant?.hangs ? HANGING_SEED_DEADLINE_MS : SEED_DEADLINE_MS;
  return withBundle(main, mutant, (program) => supervise(program, seeds, deadlineMs, signal));
}

async function supervise(
  program: string,
  seeds: SeedRange,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<Outcome> {
  const child = fork(program, [JSON.stringify(seeds)], {
    cwd: REPOSITORY,
    // Only the reason for a failure is reported, so a target need not shorten its schedule.
    env: { ...process.env, QUORATE_REASON_ONLY: "1" },
    signal,
    execArgv: [...BUNDLE_FLAGS],
    stdio: ["ignore", "ignore", "pipe", "ipc"],
  });
  let seed: number | undefined;
  let outcome: Outcome | undefined;
  let watchdog: NodeJS.Timeout | undefined;
  let stderr = "";
  const finish = (result: Outcome): void => {
    outcome ??= result;
    child.kill("SIGKILL");
  };
  child.stderr!.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  child.on("message", (message: SeedMessage) => {
    if (signal?.aborted) return;
    if (message.kind === "passed") return finish(message);
    if (message.kind === "failed") return finish({ ...message, seed: seed! });
    seed = message.seed;
    const reason = `still running after ${deadlineMs / 1_000} s`;
    clearTimeout(watchdog);
    watchdog = setTimeout(finish, deadlineMs, { kind: "timeout", seed, reason });
  });
  await once(child, "close").finally(() => clearTimeout(watchdog));
  if (outcome) return outcome;
  const exit = `the process exited with ${child.signalCode ?? `code ${child.exitCode}`}`;
  if (seed === undefined) throw new Error(`${exit} before its first seed\n${stderr}`);
  if (child.signalCode === "SIGTERM" || child.signalCode === "SIGINT") {
    throw new Error(`${exit} during seed ${seed}`);
  }
  const error = /^\w*Error\b.*/m.exec(stderr)?.[0] ?? stderr.trim();
  return { kind: "failed", seed, reason: error ? `${exit}: ${error}` : exit };
}
