import { SITUATIONS } from "./run-log.ts";
import { TcpRun } from "./tcp-run.ts";

/** The shape of a `SimulationTarget`. `@quorate/simulation` imports this package, not the reverse. */
interface Target {
  readonly name: string;
  readonly coverage: readonly string[];
  run(seed: string | number, options: { readonly only?: readonly number[] }): Promise<object>;
}

/** Runs the TCP transport of three nodes over simulated sockets. Both modes are the same. */
const target: Target = {
  name: "tcp",
  coverage: SITUATIONS,
  async run(seed, { only }) {
    const run = new TcpRun(seed);
    await run.run(only);
    const { log, world, plan } = run.setting;
    const { steps, ...conditions } = plan;
    const diagram = log.lines.slice(-60).join("\n");
    return {
      ...(log.failure && {
        failure: { reason: log.failure, details: JSON.stringify(conditions), diagram },
      }),
      operations: log.operations,
      faults: run.faults,
      coverage: log.coverage,
      events: world.events,
      simulatedMs: world.nowMs,
      traceHash: log.hash,
      plan: steps.map(({ number, ...step }) => ({ number, text: JSON.stringify(step) })),
    };
  },
};

export default target;
