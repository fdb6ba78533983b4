import { integerBetween } from "@quorate/runtime";
import { pause } from "../pause.ts";
import { pickVictim, type Fault, type FaultContext, type Heal } from "./fault.ts";

/**
 * Added link delay. The maximum is about the reference cluster's election timeout, so the delay
 * triggers elections only some of the time.
 */
const DELAY_MS = { min: 10, max: 200 };
const PULSE_MS = { min: 20, max: 120 };

/** Slows a node by repeatedly pausing it, or by delaying its links in both directions. */
export const slow: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const slowsCpu = process.platform !== "win32" && context.random.next() < 0.5;
    return slowsCpu ? slowCpu(context) : slowLinks(context);
  },
};

async function slowCpu(context: FaultContext): Promise<Heal> {
  const victim = await pickVictim(context);
  const { random } = context;
  const healed = new AbortController();
  const pulses = async (): Promise<void> => {
    while (!healed.signal.aborted) {
      victim.pause();
      await pause(integerBetween(random, PULSE_MS.min, PULSE_MS.max), healed.signal);
      victim.resume();
      await pause(integerBetween(random, PULSE_MS.min, PULSE_MS.max), healed.signal);
    }
  };
  const running = pulses();
  return async () => {
    healed.abort();
    await running;
  };
}

async function slowLinks(context: FaultContext): Promise<Heal> {
  const { cluster, random } = context;
  const victim = await pickVictim(context);
  const delayMs = integerBetween(random, DELAY_MS.min, DELAY_MS.max);
  const state = { forward: "open", backward: "open", delayMs } as const;
  for (const { id } of cluster.nodes) {
    if (id === victim.id) continue;
    cluster.setLink(victim.id, id, state);
    cluster.setLink(id, victim.id, state);
  }
  return async () => cluster.healLinks();
}
