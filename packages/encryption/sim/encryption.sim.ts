import type { SimulationTarget } from "@quorate/simulation";
import { COVERAGE, EncryptionRun } from "./encryption-run.ts";

/**
 * Encrypts, writes and rotates a file while disk operations fail, the process is killed and the
 * machine loses power. With a single machine, the safety and liveness modes are the same.
 */
const target: SimulationTarget = {
  name: "encryption",
  coverage: COVERAGE,
  run: (seed, options) => new EncryptionRun(seed).run(options),
};

export default target;
