import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/transactions/src/saga";
const PLANNED_END = "signal?.aborted || stopping?.aborted || this.#environment.stopped.aborted";

const mutants: MutantsOfTarget = {
  target: "saga-deployments",
  maxSeeds: 100,
  mutants: [
    {
      bug: "an aborted saga leaves its claim to expire",
      file: `${SRC}/saga-execution.ts`,
      original: PLANNED_END,
      planted: "!signal?.aborted && (stopping?.aborted || this.#environment.stopped.aborted)",
    },
    {
      bug: "a resumed saga that is stopped between two steps leaves its claim to expire",
      file: `${SRC}/saga-execution.ts`,
      original: PLANNED_END,
      planted: "signal?.aborted || this.#environment.stopped.aborted",
    },
    {
      bug: "a saga whose retries a stop has cut leaves its claim to expire",
      file: `${SRC}/saga-execution.ts`,
      original: PLANNED_END,
      planted: "signal?.aborted || stopping?.aborted",
    },
    {
      bug: "stop() does not wait for the releases after its deadline",
      file: `${SRC}/saga-environment.ts`,
      original: "await pause(this.clock, RELEASE_TIMEOUT_MS, [], releases.settled());",
      planted: "",
    },
    {
      bug: "a release overtakes the renewal in flight",
      file: `${SRC}/saga-claim.ts`,
      original: "await this.#renewal?.catch(() => {});",
      planted: "",
    },
    {
      bug: "recovery does not look for released sagas",
      file: `${SRC}/sagas.ts`,
      original: "(isDue || isReleased)",
      planted: "isDue",
    },
    {
      bug: "a release stays in the store after the takeover",
      file: `${SRC}/saga-runner.ts`,
      original: "await this.#journal.removeRelease(newestClaim);",
      planted: "",
    },
    {
      bug: "a release also frees the claims that follow it",
      file: `${SRC}/saga-runner.ts`,
      original: "newest.number !== released",
      planted: "released === undefined",
    },
  ],
};

export default mutants;
