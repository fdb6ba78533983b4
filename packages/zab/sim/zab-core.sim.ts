import { integerBetween, pick } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { CORE_COVERAGE, coreTarget } from "@quorate/test-kit/core-run";
import { CoreCluster, type Envelope } from "./scripted-zab.ts";

/** Simulates only the core. The target `zab` simulates whole nodes. */
const target: SimulationTarget = coreTarget<Envelope>({
  name: "zab-core",
  coverage: [...CORE_COVERAGE, "truncations"],
  begin: ({ size, seed, random, cover }) => {
    const options = {
      maxInflightMessages: integerBetween(random, 1, 4),
      maxAppendBytes: 40,
      maxLogBytesInMemory: pick(random, [0, 50, 1_000_000]),
    };
    const cluster = new CoreCluster(size, options, seed);
    return {
      cluster,
      look: () => {
        const sent = cluster.sent.splice(0);
        cover("truncations", sent.filter(({ message }) => message.type === "truncate").length);
      },
      commitIndexOf: (id) => cluster.core(id).server.commitIndex,
    };
  },
});

export default target;
