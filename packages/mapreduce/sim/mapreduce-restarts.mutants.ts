import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/mapreduce/src";

const mutants: MutantsOfTarget = {
  target: "mapreduce-restarts",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a worker that leaves counts toward maxLostWorkers",
      file: `${SRC}/tracker/tracker.ts`,
      original: "if (!isPlanned) this.#countLoss(",
      planted: "this.#countLoss(",
    },
    {
      bug: "a stopping worker is silent until its attempts have ended",
      file: `${SRC}/cluster/worker.ts`,
      original: "await this.#leave();",
      planted: "await drained;\n    await this.#leave();",
    },
  ],
};

export default mutants;
