import { PEERS } from "@quorate/servers";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

/** A workflow engine that sagas are compared with. `directory` holds its packages. */
interface Engine {
  readonly isThere: boolean;
  readonly directory: string;
  readonly load: (name: string) => unknown;
}

export const dbos: Engine = engine("dbos-4.24.16");
export const restate: Engine = engine("restate-1.8.1");

const models = join(PEERS, "transaction-commit");

/** Gray and Lamport's specification of two-phase commit, and TLC. */
export const specification: {
  readonly directory: string;
  /** A suffix for the test's title that says why it is skipped. Empty if nothing is missing. */
  readonly missing: string;
} = { directory: models, missing: whyMissing() };

function whyMissing(): string {
  if (!existsSync(join(models, "TwoPhase.tla")) || !existsSync(join(models, "TCommit.tla"))) {
    return ` (skipped: TwoPhase.tla and TCommit.tla of tlaplus/Examples are not in ${models})`;
  }
  if (!existsSync(join(models, "tla2tools.jar"))) {
    return " (skipped: TLC is not installed; run packages/transactions/test/peers/fetch)";
  }
  try {
    execFileSync("java", ["-version"], { stdio: "ignore" });
    return "";
  } catch {
    return " (skipped: java is missing; install Java 25)";
  }
}

function engine(name: string): Engine {
  const directory = join(PEERS, name, "node_modules");
  return {
    isThere: existsSync(directory),
    directory,
    load: createRequire(join(directory, "peers.js")),
  };
}
