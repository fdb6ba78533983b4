import { integerBetween, pick } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { CORE_COVERAGE, coreTarget } from "@quorate/test-kit/core-run";
import { CoreCluster, type Envelope } from "./scripted-raft.ts";

/** Simulates only the core. The target `raft` simulates whole nodes. */
const target: SimulationTarget = coreTarget<Envelope>({
  name: "raft-core",
  coverage: [...CORE_COVERAGE, "truncations", "snapshots received", "quiescent leaders"],
  begin: ({ size, seed, random, cover }) => {
    const idle = random.fork("idle");
    const quiesces = idle.next() < 0.4;
    const suspect = (id: string): void =>
      cluster.act(id, (core) => core.wake(integerBetween(idle, 0, 300)));
    const options = {
      quiesces,
      readLeases: random.fork("leases").next() < 0.2,
      maxInflightMessages: integerBetween(random, 1, 4),
      maxAppendBytes: 40,
      maxLogBytesInMemory: pick(random.fork("memory"), [0, 50, 1_000_000]),
    };
    const cluster = new CoreCluster(size, options, seed);
    return {
      cluster,
      hasLeases: options.readLeases,
      extra: quiesces ? [{ weight: pick(idle, [0, 0.3, 3]), act: suspect }] : [],
      look: (id) => {
        const { role, quiescentWith } = cluster.core(id);
        if (role === "leader" && quiescentWith) cover("quiescent leaders");
        const { pending, log } = cluster.disk(id);
        const last = pending.at(-1);
        if (!last) return;
        const { entries, firstIndex, resetTo } = last;
        if (entries.length > 0 && pending.length === 1 && firstIndex <= log.lastIndex) {
          cover("truncations");
        }
        if (resetTo) cover("snapshots received");
      },
      commitIndexOf: (id) => cluster.core(id).server.commitIndex,
    };
  },
});

export default target;
