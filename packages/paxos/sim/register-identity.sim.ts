import type { SimulationTarget } from "@quorate/simulation";
import { registerTarget } from "./register.sim.ts";

/** The register with nodes that must detect by themselves that their disk was wiped or swapped. */
const target: SimulationTarget = registerTarget("register-identity");

export default target;
